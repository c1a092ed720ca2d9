import type { SqlStatement } from '../../host/database.ts';
import { descriptionOf, mayCall, mayUseTable, textOf } from '../../sql/describe.ts';
import { codeOf, type Token } from '../../sql/lexer.ts';
import { beginsWith, hasPhrase, isSyntax, itemsAt, nameOf } from '../../sql/tokens.ts';
import { rejectReservedSetting, rejectStatement } from '../statements/portable-statement.ts';

type Template = SqlStatement['strings'];

const SESSION_LOCKS = [
	'pg_advisory_lock',
	'pg_advisory_lock_shared',
	'pg_try_advisory_lock',
	'pg_try_advisory_lock_shared',
];

/** State that would stay in a session of PostgreSQL, and its form for one transaction. */
const rules: readonly (readonly [
	isIn: (tokens: readonly Token[]) => boolean,
	what: string,
	instead: string,
])[] = [
	[
		(tokens) => hasPhrase(tokens, `${SESSION_LOCKS.join('|')} (`),
		'An advisory lock of the session',
		'Use `pg_advisory_xact_lock`',
	],
	[createsTemporaryObject, 'A temporary object', 'Create a table with `on commit drop`'],
	[
		(tokens) => hasPhrase(tokens, 'update pg_catalog? .? pg_settings'),
		'An update of `pg_settings`',
		'Use `set local`',
	],
	[(tokens) => hasPhrase(tokens, 'cursor with hold'), 'A cursor `with hold`', 'Use `t.pages`'],
];

/** The effect of a statement on the session, as far as its text shows it. */
interface Reading {
	/** Why it is rejected. */
	readonly problem: string | undefined;
	/** The arguments of each call of `set_config`. */
	readonly settings: readonly (readonly (readonly Token[])[])[];
	readonly mayChangeSettings: boolean;
}

const harmless: Reading = { problem: undefined, settings: [], mayChangeSettings: false };

const readings = new WeakMap<Template, Reading>();

/**
 * Rejects a statement whose text shows that it would leave state in its connection, which the calls of other users get next. The
 * session is reset after a stored function or a `do` block that may do so.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`
 */
export function rejectSessionState({ strings, values }: SqlStatement): void {
	const { problem, settings } = readingOf(strings);
	if (problem !== undefined) rejectStatement(problem);
	for (const [name = [], , isLocal = []] of settings) {
		rejectReservedSetting(constantOf(name, values));
		if (constantOf(isLocal, values).toLowerCase() === 'true') continue;
		rejectStatement(
			'`set_config` would also apply to the calls of other users. Pass `true` as its last argument.',
		);
	}
}

/** Whether a statement may change a setting of its transaction. A block or a procedure may too. */
export function mayChangeSettings(template: Template): boolean {
	return readingOf(template).mayChangeSettings;
}

function readingOf(template: Template): Reading {
	let reading = readings.get(template);
	if (reading === undefined) {
		reading = read(template);
		readings.set(template, reading);
	}
	return reading;
}

function read(template: Template): Reading {
	const description = descriptionOf(template, 'postgres');
	const mayChangeSettings =
		['set', 'do', 'call'].includes(description.verb) || mayCall(description, 'set_config');
	const isSuspect =
		!description.isUnderstood ||
		mayUseTable(description, 'pg_settings') ||
		SESSION_LOCKS.some((name) => mayCall(description, name));
	if (!mayChangeSettings && !isSuspect) return harmless;
	const tokens = codeOf(textOf(template, 'postgres'), 'postgres');
	const [, what, instead] = rules.find(([isIn]) => isIn(tokens)) ?? [];
	return {
		problem: what && `${what} would reach the calls of other users. ${instead}.`,
		settings: tokens.flatMap((token, at) =>
			nameOf(token) === 'set_config' && isSyntax(tokens[at + 1], '(')
				? [itemsAt(tokens, at + 2)]
				: [],
		),
		mayChangeSettings,
	};
}

function createsTemporaryObject(tokens: readonly Token[]): boolean {
	if (beginsWith(tokens, ';? create')) {
		const isTemporary =
			hasPhrase(tokens, 'create or? replace? global|local? temp|temporary') ||
			hasPhrase(tokens, 'create or? replace? _ if? not? exists? pg_temp .');
		return isTemporary && !hasPhrase(tokens, 'on commit drop');
	}
	const isChange = hasPhrase(tokens, 'insert|merge into');
	return (
		!isChange &&
		(hasPhrase(tokens, 'into global|local? temp|temporary _') ||
			hasPhrase(tokens, 'into pg_temp .'))
	);
}

/** The value of a constant or a parameter, without its cast; `''` for other expressions. */
function constantOf(tokens: readonly Token[], values: SqlStatement['values']): string {
	const [first, second] = tokens;
	if (
		first === undefined ||
		(second !== undefined && !(isSyntax(second, '::') && tokens.length === 3))
	)
		return '';
	return first.kind === 'parameter'
		? String(values[Number(first.value.slice(1)) - 1])
		: first.value;
}
