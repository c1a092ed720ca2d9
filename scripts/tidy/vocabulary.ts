import type { Finding } from './finding.ts';
import type { Repository, SourceFile } from './repository.ts';

/** Words that users would not search for, and the standard terms to write instead. */
const PRIVATE_WORDS: readonly (readonly [words: string, instead: string])[] = [
	['under ?way', 'in flight, in progress'],
	['for ever', 'forever'],
	['anew', 'again, restart, regenerate'],
	['mend(?:s|ed|ing)?', 'fix'],
	['in vain', 'failed, without success'],
	['when absent', 'by default'],
	['of (?:its|their) own', 'its own, separate'],
	['(?:go|goes|going|went|gone) on', 'continue, resume'],
	['meanwhile', 'concurrently, in the meantime'],
	['(?:is|are|was|were|be|been) away', 'is unavailable'],
	['(?:un)?answer(?:s|ed|ing)?', 'response, result, respond'],
	['refus(?:e|es|ed|ing|al|als)', 'reject'],
	['pauses? (?:between|before|ms)|(?:longest|growing|first|random) pauses?', 'delay, backoff'],
	['tries(?! (?:to|again)\\b)', 'attempts'],
	['(?:earlier|first|each|another|failed) try', 'attempt'],
	['(?:the|its|their) present', 'current, the current time'],
	['tell(?:s|ing)?|told', 'report, log, notify'],
	['(?:a|next|each|last|first) look(?![- ]?up)', 'poll'],
	['(?:stands?|stood|standing) still', 'stalls'],
	['the way of', 'the path of'],
	['folders?', 'directory'],
	['programs?', 'process, app, script'],
	['foreign', 'external'],
	['a text(?! (?:column|file|format|editor|field|frame|message|node)\\b)', 'a string'],
	['figures?', 'metric, number'],
	['accidents?', 'incident'],
	['judg(?:e|es|ed|ing|ement)', 'check'],
	['fabric', 'transport'],
	['strangers?', 'attacker, unauthenticated client, another origin, untrusted'],
];

/** Terms of others in which these words are standard. */
const STANDARD_TERMS =
	/connections? (?:(?:is|was|are|were) )?refused|econnrefused|refused stream|foreign[ -]keys?|figures? \d|<\/?figure\b/g;

/** The rule itself, and the table of old names. */
const EXEMPT = /^(?:scripts\/tidy\/vocabulary(?:\.test)?\.ts|CHANGELOG\.md)$/;

/** Lets the next line keep a spelling that is stored, is sent between versions, or belongs to somebody else. */
const KEEP = /\b(?:Stored|Wire|External) spelling\b/;

const rules = PRIVATE_WORDS.map(([words, instead]) => ({
	pattern: new RegExp(`\\b(?:${words})\\b`),
	instead,
}));
const anyWord = new RegExp(rules.map(({ pattern }) => pattern.source).join('|'));

/** Names, messages, comments and documents use the standard terms of the field. */
export function checkVocabulary({ sources, pages }: Repository): Finding[] {
	return [...sources, ...pages].filter(({ path }) => !EXEMPT.test(path)).flatMap(findingsIn);
}

function findingsIn({ path, text }: SourceFile): Finding[] {
	const lines = text.split('\n');
	return lines.flatMap((line, index) => {
		const words = wordsOf(line);
		if (!anyWord.test(words) || KEEP.test(line) || KEEP.test(lines[index - 1] ?? '')) return [];
		return rules.flatMap(({ pattern, instead }) => {
			const [found] = pattern.exec(words) ?? [];
			if (found === undefined) return [];
			return { path, line: index + 1, problem: `"${found}"`, remedy: `write: ${instead}` };
		});
	});
}

/** Splits names into their words. */
function wordsOf(line: string): string {
	return line
		.replaceAll(/([a-z\d])([A-Z])|_/g, '$1 $2')
		.toLowerCase()
		.replaceAll(STANDARD_TERMS, '');
}
