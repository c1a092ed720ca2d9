import type { SqlStatement } from '../host/database.ts';
import { masked, withoutComments } from './portable-sql.ts';
import { rejectReservedSetting, rejectStatement } from './portable-statement.ts';

/** State that would stay in a session of PostgreSQL, and its form for one transaction. */
const rules: readonly (readonly [pattern: RegExp, what: string, instead: string])[] = [
	[
		/\bpg_(?:try_)?advisory_lock(?:_shared)?\s*\(/i,
		'An advisory lock of the session',
		'Use `pg_advisory_xact_lock`',
	],
	[
		/\bcreate\s+(?:(?:global|local|or\s+replace)\s+)?(?:temp(?:orary)?\s+(?:table|view|sequence)\b|\w+\s+(?:if\s+not\s+exists\s+)?pg_temp\.)(?![\s\S]*\bon\s+commit\s+drop\b)/i,
		'A temporary object',
		'Create a table with `on commit drop`',
	],
	[
		/\b(?<!\b(?:insert|merge)\s+)into\s+(?:(?:(?:global|local)\s+)?temp(?:orary)?\s|pg_temp\.)/i,
		'A temporary object',
		'Create a table with `on commit drop`',
	],
	[/\bupdate\s+(?:pg_catalog\.)?pg_settings\b/i, 'An update of `pg_settings`', 'Use `set local`'],
	[/^[\s;]*declare\b[\s\S]*\bwith\s+hold\b/i, 'A cursor `with hold`', 'Use `t.pages`'],
];

/**
 * Rejects a statement that would leave state in its connection, which the calls of other users get next. It does not see
 * into stored functions and `do` blocks.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`
 */
export function rejectSessionState({ strings, values }: SqlStatement): void {
	const text = withoutComments(
		strings.reduce((before, part, index) => `${before}$${index} ${part}`),
	);
	const code = masked(text.replaceAll(/"set_config"/g, ' set_config '));
	for (const [pattern, what, instead] of rules) {
		if (pattern.test(code))
			rejectStatement(`${what} would reach the calls of other users. ${instead}.`);
	}
	for (const { index, 0: call } of code.matchAll(/\bset_config\s*\(/gi)) {
		const [name = '', , isLocal] = argumentsAt(text, code, index + call.length).map((one) =>
			literalOf(one, values),
		);
		rejectReservedSetting(name);
		if (isLocal?.toLowerCase() === 'true') continue;
		rejectStatement(
			'`set_config` would also apply to the calls of other users. Pass `true` as its last argument.',
		);
	}
}

/** Returns the arguments of a call. `code` is `text`, masked. */
function argumentsAt(text: string, code: string, start: number): readonly string[] {
	const found: string[] = [];
	let [from, depth] = [start, 0];
	for (let at = start; at < code.length && depth >= 0; at++) {
		const character = code.charAt(at);
		if ('(['.includes(character)) depth++;
		else if (')]'.includes(character)) depth--;
		if (depth >= 0 && (depth > 0 || character !== ',')) continue;
		found.push(text.slice(from, at));
		from = at + 1;
	}
	return found;
}

/** The value of a literal or a parameter, without its cast. Other expressions stay as they are. */
function literalOf(argument: string, values: SqlStatement['values']): string {
	const bare = argument.replace(/::\s*\w+\s*$/, '').trim();
	const number = /^\$(\d+)$/.exec(bare)?.[1];
	return number === undefined
		? bare.replace(/^'(.*)'$/s, '$1')
		: String(values[Number(number) - 1]);
}
