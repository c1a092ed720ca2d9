import type { DeterministicPostgres } from '@flotilla/pglite/simulation';
import { sql } from 'flotilla';

/** The next number of each sequence, by its object id. */
export type NextNumbers = Readonly<Record<string, string>>;

/** The sequences from which a statement took numbers, before and after it. */
export interface TakenNumbers {
	readonly before: NextNumbers;
	readonly after: NextNumbers;
}

/**
 * They run with the rights of the owner, because a transaction may have changed its role. Unlike the usual form of
 * `setval`, the one with `false` leaves `currval` as it is, but it cannot mark a sequence as used up.
 */
export const sequenceFunctions = `
	create function pg_catalog.flotilla_next_numbers() returns json language plpgsql security definer as $$ begin
		return (select coalesce(json_object_agg(seqrelid, (last_value::numeric + is_called::int * seqincrement)::text), '{}')
			from pg_sequence, pg_get_sequence_data(seqrelid));
	end $$;
	create function pg_catalog.flotilla_continue_from(numbers json) returns void language plpgsql security definer as $$ begin
		perform case when value::numeric between seqmin and seqmax then setval(seqrelid, value::bigint, false)
			else setval(seqrelid, (value::numeric - seqincrement)::bigint) end
		from json_each_text(numbers) join pg_sequence on seqrelid = key::oid;
	end $$`;

/**
 * Gives a repeated statement the numbers that it took the first time. A rollback does not return numbers to a
 * sequence, so it would get new ones. No other statement gets them, so a lower one may be committed after a higher one.
 */
export class Sequences {
	readonly #server: DeterministicPostgres;
	/** `undefined` if they may have changed since they were read. */
	#known: NextNumbers | undefined;
	/** Where the sequences that were turned back must continue. */
	#owed: NextNumbers | undefined;

	constructor(server: DeterministicPostgres) {
		this.#server = server;
	}

	/** Runs a statement for the first time, within a transaction. */
	take<R>(run: () => R): { result: R; taken: TakenNumbers | undefined } {
		const before = this.#read();
		const result = this.unwatched(run);
		const after = this.#read();
		const ids = Object.keys(before).filter((id) => id in after && after[id] !== before[id]);
		if (ids.length === 0) return { result, taken: undefined };
		return { result, taken: { before: only(ids, before), after: only(ids, after) } };
	}

	/** Repeats a statement. Returns `undefined` if it took more or fewer numbers, which may belong to others. */
	takeAgain<R>({ before, after }: TakenNumbers, run: () => R): R | undefined {
		const ids = Object.keys(before);
		this.#owed = only(ids, this.#read());
		this.#continueFrom(before);
		const result = run();
		const now = this.#read();
		this.settle();
		return ids.every((id) => now[id] === after[id]) ? result : undefined;
	}

	/** Runs work whose numbers need not be repeated. */
	unwatched<R>(run: () => R): R {
		this.forget();
		return run();
	}

	/** Call it when the sequences may have changed in another way. */
	forget(): void {
		this.#known = undefined;
	}

	/** Moves the sequences forward again. After a repetition that has failed, it must follow the rollback. */
	settle(): void {
		if (this.#owed !== undefined) this.#continueFrom(this.#owed);
		this.#owed = undefined;
	}

	#read(): NextNumbers {
		this.#known ??= this.#server.execute(sql`select flotilla_next_numbers() as numbers`).result
			.rows[0]?.numbers as NextNumbers;
		return this.#known;
	}

	#continueFrom(numbers: NextNumbers): void {
		this.forget();
		this.#server.execute(sql`select flotilla_continue_from(${JSON.stringify(numbers)})`);
	}
}

function only(ids: readonly string[], numbers: NextNumbers): NextNumbers {
	return Object.fromEntries(ids.map((id) => [id, numbers[id] as string]));
}
