import type { Dialect } from '../../host/database.ts';
import { hostLimits } from '../../host/limits.ts';
import { descriptionOf } from '../../sql/describe.ts';
import { codeOf, type Token } from '../../sql/lexer.ts';
import { afterPhrase, isSyntax, nameOf } from '../../sql/tokens.ts';

/** The meaning of a statement from a query library. */
export type RawStatement =
	| {
			readonly type: 'statement';
			/** The same array for the same text, because engines recognize a statement by it. */
			readonly strings: readonly [string];
			/** Whether it changes rows, and returns none. */
			readonly isWrite: boolean;
	  }
	/** Without a name: a nested transaction. */
	| { readonly type: 'create' | 'release' | 'rollback'; readonly name: string | undefined }
	/** Asks for an isolation level. None is stronger than the one that every transaction has. */
	| { readonly type: 'isolation' };

/** Longer texts list many rows or values, and rarely come again. */
const CACHED_LENGTH_MAX = 16_384;

/** These words may follow `begin` or `set transaction`. None asks for more than every transaction has. */
const MODE_WORDS =
	'isolation level serializable repeatable read committed uncommitted write not deferrable ,'.split(
		' ',
	);

/** The beginning of each statement that controls a transaction, and what may follow it. */
const controls: readonly (readonly [
	string,
	'modes' | 'name' | 'nothing',
	Exclude<RawStatement['type'], 'statement'>,
])[] = [
	['begin deferred|immediate|exclusive? transaction|work?', 'modes', 'create'],
	['start transaction', 'modes', 'create'],
	['commit|end transaction|work?', 'nothing', 'release'],
	['rollback transaction|work?', 'nothing', 'rollback'],
	['savepoint', 'name', 'create'],
	['release savepoint?', 'name', 'release'],
	['rollback transaction|work? to savepoint?', 'name', 'rollback'],
	['set transaction', 'modes', 'isolation'],
];

const CONTROL_VERBS = 'begin start commit end rollback savepoint release set'.split(' ');

/** Classifies the texts that query libraries send to one database, and remembers the recently used ones. */
export class RawStatements {
	readonly #dialect: Dialect;
	/** The least recently used first. */
	readonly #known = new Map<string, RawStatement>();

	constructor(dialect: Dialect) {
		this.#dialect = dialect;
	}

	of(text: string): RawStatement {
		const statement = this.#known.get(text) ?? classify(text, this.#dialect);
		if (text.length > CACHED_LENGTH_MAX) return statement;
		this.#known.delete(text);
		this.#known.set(text, statement);
		if (this.#known.size > hostLimits.cachedStatements) {
			this.#known.delete(this.#known.keys().next().value as string);
		}
		return statement;
	}
}

function classify(text: string, dialect: Dialect): RawStatement {
	const strings = [text] as const;
	const description = descriptionOf(strings, dialect);
	const { verb } = description;
	const control = CONTROL_VERBS.includes(verb) ? controlOf(codeOf(text, dialect)) : undefined;
	const mayReturnRows = description.isUnderstood
		? description.returnsRows
		: description.names.has('returning');
	const isWrite = ['insert', 'update', 'delete'].includes(verb) && !mayReturnRows;
	return control ?? { type: 'statement', strings, isWrite };
}

function controlOf(all: readonly Token[]): RawStatement | undefined {
	const tokens = all.slice(0, all.findLastIndex((token) => !isSyntax(token, ';')) + 1);
	for (const [phrase, follows, type] of controls) {
		const at = afterPhrase(tokens, 0, phrase);
		if (at === -1) continue;
		const rest = tokens.slice(at);
		const name = follows === 'name' && rest.length === 1 ? nameOf(rest[0]) : undefined;
		const areModes =
			follows === 'modes' &&
			rest.every((token) => MODE_WORDS.some((word) => isSyntax(token, word)));
		if (name !== undefined || areModes || (follows === 'nothing' && rest.length === 0))
			return { type, name };
	}
	return undefined;
}
