import { singleStatement } from '../../../database/session/single-statement.ts';
import type { Transactions } from '../../../host/database.ts';
import {
	type ReadEvents,
	type ReadRange,
	readEvents,
	readEventsTogether,
} from '../store/unread-events.ts';

/** Readers that have asked for the same part of the log. */
interface Group {
	readonly ranges: [ReadRange, ...ReadRange[]];
	/** `undefined` if they must read separately. */
	readonly results: Promise<readonly ReadEvents[] | undefined>;
}

/**
 * Reads a log for its readers. A commit wakes all of them at once, and those that are up to date want the same part of the
 * log, so they share one statement.
 */
export class LogReads {
	readonly #database: Transactions;
	/** The groups whose statement has not been issued. Later, it could lack a commit that a reader has heard of. */
	readonly #gathering = new Map<string, Group>();

	constructor(database: Transactions) {
		this.#database = database;
	}

	/** Reads for one reader. See `readEvents`. */
	alone(range: ReadRange): Promise<ReadEvents> {
		return singleStatement(this.#database, 'snapshot', (session) => readEvents(session, range));
	}

	/** Like `alone`, together with the readers that ask before the next microtask. It costs a further statement if one has parked keys. */
	async shared(range: ReadRange): Promise<ReadEvents> {
		const { after, count, claim } = range;
		const key = `${after} ${count} ${claim?.index} ${claim?.count}`;
		const known = this.#gathering.get(key);
		const index = known === undefined ? 0 : known.ranges.push(range) - 1;
		const { results } = known ?? this.#gather(key, range);
		return (await results)?.[index] ?? this.alone(range);
	}

	#gather(key: string, first: ReadRange): Group {
		const ranges: Group['ranges'] = [first];
		const results = Promise.resolve().then(() => {
			this.#gathering.delete(key);
			if (ranges.length === 1) return undefined;
			// The cause of an error may lie with one reader, or with their sum. Otherwise each gets it again.
			return singleStatement(this.#database, 'snapshot', (session) =>
				readEventsTogether(session, ranges),
			).catch(() => undefined);
		});
		const group = { ranges, results };
		this.#gathering.set(key, group);
		return group;
	}
}
