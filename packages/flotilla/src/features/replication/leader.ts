import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { Replica } from '../consensus/replica.ts';
import { decodeEntry, decodeLine, encodeLine } from './entry.ts';
import type { GroupClock } from './group-clock.ts';
import type { Stores } from './stores.ts';
import { type TurnRequest, Turns } from './turns.ts';

/** The beginning of a turn. */
export interface Grant {
	/** The member needs the entries up to here. */
	readonly index: number;
	/** The time of the group. */
	readonly atMs: number;
}

interface LeaderParts {
	readonly replica: Replica;
	readonly stores: Stores;
	readonly timers: Clock;
	readonly clock: GroupClock;
}

/** The requests that a leader serves, by the names of its methods. */
export const leaderRequests = ['turn', 'release', 'propose', 'wait', 'leave'] as const;

/** The leader's part in writes, for one term: it grants turns, and proposes the entries of all members. */
export class Leader {
	readonly #parts: LeaderParts;
	readonly #turns = new Map<string, Turns>();
	/** For each database, the members whose transactions prepare, or wait for a prepared one: see `Standstill`. */
	readonly #lines = new Map<string, Turns>();
	/** The ids of the last proposal, and of the last decided one. Entries of different databases overlap. */
	#proposed: string;
	#decided: string;

	constructor(parts: LeaderParts) {
		this.#parts = parts;
		this.#proposed = parts.replica.head;
		this.#decided = parts.replica.head;
	}

	async turn(body: Uint8Array): Promise<Uint8Array> {
		const request = decodeLine<TurnRequest>(body);
		const turns = this.#turnsOf(request.database);
		if (!(await turns.take(request))) {
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', `${request.member} got no turn to write.`);
		}
		const grant: Grant = { index: turns.decidedIndex, atMs: this.#parts.clock.nowMs() };
		return encodeLine(grant);
	}

	async release(body: Uint8Array): Promise<Uint8Array> {
		const { database, id } = decodeLine<Pick<TurnRequest, 'database' | 'id'>>(body);
		this.#turnsOf(database).release(id);
		return new Uint8Array();
	}

	/** Responds after the decision. */
	async propose(body: Uint8Array): Promise<Uint8Array> {
		// The body is a view of a buffer that the connection reuses.
		const data = new Uint8Array(body);
		const entry = decodeEntry(data);
		if (entry.kind === 'purge') await this.#append(data);
		else await this.#turnsOf(entry.database).finish(entry.id, () => this.#append(data));
		return new Uint8Array();
	}

	/** Responds when the member is first in the line, or has asked again. */
	async wait(body: Uint8Array): Promise<Uint8Array> {
		const request = decodeLine<TurnRequest>(body);
		const line = this.#turnsOf(request.database, this.#lines);
		const isFirst = await line.take(request);
		if (line.isClosed) throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'The leader has changed.');
		return encodeLine(isFirst);
	}

	async leave(body: Uint8Array): Promise<Uint8Array> {
		const { database, id } = decodeLine<Pick<TurnRequest, 'database' | 'id'>>(body);
		this.#turnsOf(database, this.#lines).release(id);
		return new Uint8Array();
	}

	close(): void {
		for (const turns of [...this.#turns.values(), ...this.#lines.values()]) turns.close();
	}

	async #append(data: Uint8Array): Promise<number> {
		const { id, decided } = this.#parts.replica.propose(data, this.#proposed);
		this.#proposed = id;
		try {
			const index = await decided;
			this.#decided = id;
			return index;
		} catch (error) {
			// No proposal counts behind a rejected one.
			this.#proposed = this.#decided;
			throw error;
		}
	}

	#turnsOf(database: string, all = this.#turns): Turns {
		const { timers, stores } = this.#parts;
		const turns = all.get(database) ?? new Turns(timers, stores.appliedIndex());
		all.set(database, turns);
		return turns;
	}
}
