import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { App } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import { advancing } from '../../../packages/flotilla/src/call/testing-advancing.ts';
import { ManualClock } from '../../../packages/flotilla/src/call/testing-manual-clock.ts';

/** Values that libraries throw, and that break code which turns an error into a string. */
export const oddErrors: Readonly<Record<string, () => unknown>> = {
	'an error with a cycle in its fields': () => {
		const error = new Error('502 from the provider');
		return Object.assign(error, { request: { error, size: 1n, retry: () => {} } });
	},
	'an error that is its own cause': () => {
		const error = new Error('once more');
		return Object.assign(error, { cause: error });
	},
	'an error caused by an object without a prototype': () =>
		new Error('no such row', { cause: Object.create(null) }),
	'an object without a prototype': () => Object.create(null),
	'an error with U+0000 and half an emoji': () => new Error('the provider said \0 \ud83d'),
	'a symbol': () => Symbol('stop'),
	nothing: () => undefined,
};

/** Real apps with real files and ports, on a clock that the test turns. */
export class Replay implements AsyncDisposable {
	readonly clock = new ManualClock();
	readonly logs: LogRecord[] = [];
	readonly sink = { write: (line: LogRecord) => void this.logs.push(line), flush: async () => {} };
	readonly #fleets: Fleet[] = [];
	readonly directory: string = mkdtempSync(join(tmpdir(), 'replay-'));

	/** @param name The name of the data directory. */
	async start(app: App, name = 'data', options: Partial<RunOptions> = {}): Promise<Fleet> {
		const host = { ...nodeHost(), clock: this.clock, logs: this.sink };
		const fleet = await run(app, { dataDir: join(this.directory, name), host, ...options });
		this.#fleets.push(fleet);
		return fleet;
	}

	/** Turns the clock until something is true. Fails after 20,000 turns of the event loop. */
	async until(isTrue: () => boolean, stepMs = 0): Promise<void> {
		for (let turn = 0; !isTrue(); turn++) {
			assert.ok(turn < 20_000, 'it never happened');
			this.clock.advance(stepMs);
			await new Promise(setImmediate);
		}
	}

	logged(message: string): readonly LogRecord[] {
		return this.logs.filter((line) => line.message === message);
	}

	/** Turns the clock until a promise settles. */
	settled<T>(promise: Promise<T>): Promise<T> {
		return advancing(this.clock, promise, 1);
	}

	stop(fleet: Fleet): Promise<void> {
		return advancing(this.clock, fleet.close(), 10);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		for (const fleet of this.#fleets.toReversed()) await this.stop(fleet);
		await rm(this.directory, { recursive: true, force: true });
	}
}
