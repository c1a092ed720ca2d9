import { linesOf } from '../recording/call-site.ts';
import type { Sources } from '../recording/sources.ts';
import type { CheckName, Suspicion } from './suspicion.ts';

const DIRECTIVE = 'flotilla-ignore';

/** A comment that begins with the directive, perhaps with the name of a check, and a comma or the beginning of a reason. */
const COMMENT = new RegExp(
	String.raw`(?://|/\*+|^\s*\*)\s*${DIRECTIVE}(?: +([\w-]+)(,|:\s*[^\s*])?)?`,
	'g',
);

/** Whether a comment at one of the suspect's lines begins with the name of the check, and gives a reason. */
export function isDismissed(suspicion: Suspicion, sources: Sources): boolean {
	return commentsAt(suspicion, sources).some(({ problem }) => problem === undefined);
}

/**
 * Says why the comments at a suspicion have not dismissed it, and which one would.
 *
 * @param place The line above which a comment belongs.
 */
export function dismissalAdvice(
	suspicion: Suspicion,
	place: string,
	sources: Sources,
): readonly string[] {
	const problems = commentsAt(suspicion, sources).map(
		({ line, problem }) =>
			`The comment at ${sources.locationOf(line).place} does not dismiss this: it ${problem}.`,
	);
	return [
		...new Set(problems),
		`If it is harmless, write above ${place}:  // ${DIRECTIVE} ${suspicion.check}: REASON`,
	];
}

function commentsAt({ check, lines }: Suspicion, sources: Sources) {
	return lines
		.filter(({ isOwn }) => isOwn)
		.flatMap(({ sites }) => sites.flatMap(linesOf))
		.flatMap((line) => sources.withCommentsAbove(line))
		.filter(({ text }) => text.includes(DIRECTIVE))
		.map((line) => ({ line, problem: problemOf(line.text, check) }));
}

/** Returns `undefined` if a comment in the text dismisses the check. */
function problemOf(text: string, check: CheckName): string | undefined {
	const comments = [...text.matchAll(COMMENT)];
	const comment = comments.find(([, name]) => name === check) ?? comments[0];
	if (comment === undefined) return `does not begin with '${DIRECTIVE}'`;
	const [, name, reason] = comment;
	if (name === undefined) return `does not name the check '${check}' after '${DIRECTIVE}'`;
	if (reason === ',') return 'names several checks, and each needs a separate comment';
	if (name !== check) return `names '${name}' instead of '${check}'`;
	return reason === undefined ? 'needs a colon and a reason on the same line' : undefined;
}
