import { hostLimits } from '../host/limits.ts';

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

const MODE =
	'(?:[\\s,]+(?:isolation level (?:serializable|repeatable read|read (?:un)?committed)|read write|(?:not )?deferrable))';
const NAME = '("[^"]+"|\\w+)';

const controls: readonly (readonly [RegExp, Exclude<RawStatement['type'], 'statement'>])[] = [
	[
		wholly(
			`(?:begin(?: deferred| immediate| exclusive)?(?: transaction| work)?|start transaction)${MODE}*`,
		),
		'create',
	],
	[wholly('(?:commit|end)(?: transaction| work)?'), 'release'],
	[wholly('rollback(?: transaction| work)?'), 'rollback'],
	[wholly(`savepoint ${NAME}`), 'create'],
	[wholly(`release(?: savepoint)? ${NAME}`), 'release'],
	[wholly(`rollback(?: transaction| work)? to(?: savepoint)? ${NAME}`), 'rollback'],
	[wholly(`set transaction${MODE}+`), 'isolation'],
];

function wholly(words: string): RegExp {
	return new RegExp(`^\\s*${words.replaceAll(' ', '\\s+')}[\\s;]*$`, 'i');
}

/** Classifies the texts that query libraries send to one database, and remembers the recently used ones. */
export class RawStatements {
	/** The least recently used first. */
	readonly #known = new Map<string, RawStatement>();

	of(text: string): RawStatement {
		const statement = this.#known.get(text) ?? classify(text);
		if (text.length > CACHED_LENGTH_MAX) return statement;
		this.#known.delete(text);
		this.#known.set(text, statement);
		if (this.#known.size > hostLimits.cachedStatements) {
			this.#known.delete(this.#known.keys().next().value as string);
		}
		return statement;
	}
}

function classify(text: string): RawStatement {
	for (const [pattern, type] of controls) {
		const match = pattern.exec(text);
		if (match === null) continue;
		const name = match[1];
		return { type, name: name?.startsWith('"') ? name.slice(1, -1) : name?.toLowerCase() };
	}
	const isWrite = /^\s*(?:insert|update|delete)\b/i.test(text) && !/\breturning\b/i.test(text);
	return { type: 'statement', strings: [text], isWrite };
}
