import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { rowsAt } from '../checkout/postgres-server.ts';
import { type Ask, asking } from '../harness/child-process.ts';
import { kill } from '../load/spawn-with-us.ts';
import type { Load, NotesCalls } from './notes-process.ts';

const POLL_MS = 10;
const DELIVERY_TIMEOUT_MS = 120_000;

/** The results of one load. */
export interface Batch {
	readonly commandsPerSecond: number;
	/** The fraction of the events that the busiest instance handled. */
	readonly busiestShare: number;
}

export interface NotesPlace {
	/** The URL of the database for the instances. */
	readonly url: string;
	/** The URL of the same database without a proxy. */
	readonly directUrl: string;
	readonly directory: string;
}

/** Instances of an app whose commands emit one event each, for a subscriber that inserts one row. */
export class NotesFleet implements AsyncDisposable {
	readonly #place: NotesPlace;
	readonly #instances: Ask<NotesCalls>[] = [];
	readonly #processes = new AsyncDisposableStack();
	#sent = 0;

	constructor(place: NotesPlace) {
		this.#place = place;
	}

	/** Starts instances until there are this many. */
	async growTo(instances: number): Promise<void> {
		const { url, directory } = this.#place;
		while (this.#instances.length < instances) {
			const args = [url, join(directory, `instance-${this.#instances.length}`)];
			const child = fork(new URL('./notes-process.ts', import.meta.url), args);
			this.#instances.push(asking<NotesCalls>(this.#processes.adopt(child, kill)));
		}
		await this.#handled();
	}

	/** Divides the commands among the instances, and waits until all their events are delivered. */
	async run(load: Load): Promise<Batch> {
		const commands = load.commands / this.#instances.length;
		assert.ok(Number.isInteger(commands), 'every instance gets the same number of commands');
		const before = await this.#handled();
		const startMs = performance.now();
		await Promise.all(this.#instances.map((ask) => ask('send', { ...load, commands })));
		const commandsPerSecond = (load.commands / (performance.now() - startMs)) * 1_000;
		if (load.command !== 'addQuietly') this.#sent += load.commands;
		// Polls the instances first, which puts no load on the server.
		await until(async () => (await this.#handled()).reduce((sum, one) => sum + one) >= this.#sent);
		await until(async () => (await this.delivered()) >= this.#sent);
		const handled = (await this.#handled()).map((now, index) => now - (before[index] ?? 0));
		return { commandsPerSecond, busiestShare: Math.max(...handled) / load.commands };
	}

	/** Returns the number of rows that the subscriber has committed. */
	delivered(): Promise<number> {
		return this.#rowsOf('copies');
	}

	/** Returns the number of rows that commands have inserted. */
	added(): Promise<number> {
		return this.#rowsOf('notes');
	}

	[Symbol.asyncDispose](): Promise<void> {
		return this.#processes.disposeAsync();
	}

	async #rowsOf(service: string): Promise<number> {
		const text = 'select count(*) as uncounted from notes';
		return Number((await rowsAt(this.#place.directUrl, service, text))[0]?.uncounted);
	}

	#handled(): Promise<number[]> {
		return Promise.all(this.#instances.map((ask) => ask('handled')));
	}
}

async function until(isDelivered: () => Promise<boolean>): Promise<void> {
	const timeout = AbortSignal.timeout(DELIVERY_TIMEOUT_MS);
	while (!(await isDelivered())) {
		assert.ok(!timeout.aborted, `events are not delivered after ${DELIVERY_TIMEOUT_MS} ms`);
		await sleep(POLL_MS);
	}
}
