// The app of the parcels beside a broker that a test may kill.
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { App } from 'flotilla';
import { type Broker, type LogRecord, nodeHost } from 'flotilla/engine';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import parcels from '../../simulation/platform/parcels/app.ts';
import { scanned, Tracking } from '../../simulation/platform/parcels/contracts.ts';

export const PARCELS = ['a', 'b', 'c', 'd'];

type Scan = ReturnType<typeof scans>[number];

/** A CloudEvent of the outbound connector. */
export interface Relayed {
	readonly id: string;
	readonly time: string;
	readonly traceparent: string;
	readonly subject: string;
	readonly flotillatenant?: string;
	readonly data: Scan;
}

/** A real broker, whose messages for partners may have 10,000 bytes. */
export interface TestServer extends AsyncDisposable {
	/** Starts it: on a free port, and after `kill` on the same one. */
	start(): Promise<unknown>;
	kill(): Promise<void>;
	signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
	broker(): Broker;
	/** Publishes as the carrier. With `attributes`, each message is a CloudEvent in binary mode. */
	publish(
		messages: readonly (object | string)[],
		attributes?: Readonly<Record<string, string>>,
	): Promise<unknown>;
	/** Publishes messages that it drops before anything reads them. */
	publishAndDrop(messages: readonly object[]): Promise<void>;
	/** Waits for `count` events, and returns all as a partner gets them. */
	relayed(count: number): Promise<readonly Relayed[]>;
}

export class Site implements Disposable {
	readonly #directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-broker-'));
	readonly #logs: LogRecord[] = [];
	readonly #server: TestServer;

	constructor(server: TestServer) {
		this.#server = server;
	}

	run(options: Partial<RunOptions> = {}, name = 'data', app: App = parcels): Promise<Fleet> {
		const logs = {
			write: (record: LogRecord) => void this.#logs.push(record),
			flush: async () => {},
		};
		const dataDir = join(this.#directory.path, name);
		return run(app, {
			dataDir,
			broker: this.#server.broker(),
			host: { ...nodeHost(), logs },
			...options,
		});
	}

	/** Returns the log records that match. */
	logged(pattern: RegExp): readonly LogRecord[] {
		return this.#logs.filter((record) => pattern.test(JSON.stringify(record)));
	}

	/** Asserts that the first steps of all parcels took effect and reached the broker: each once, in order. */
	async assertPassed(fleet: Fleet, steps: number): Promise<void> {
		const byParcel = (left: Scan, right: Scan) => left.parcel.localeCompare(right.parcel);
		const expected = scans(0, steps).sort(byParcel);
		const relayed = await this.#server.relayed(expected.length).catch((cause) => {
			throw new Error(
				`Events are missing. The log: ${JSON.stringify(this.logged(/"warn"/).slice(-5))}`,
				{ cause },
			);
		});
		assert.deepEqual(relayed.map(({ data }) => data).sort(byParcel), expected);
		assert.deepEqual(await fleet.client(Tracking).scans(), expected);
	}

	[Symbol.dispose](): void {
		this.#directory.remove();
	}
}

export function scans(from: number, to: number) {
	const steps = Array.from({ length: to - from }, (_, index) => from + index);
	return steps.flatMap((step) => PARCELS.map((parcel) => ({ parcel, step })));
}

export const messages = (from: number, to: number) =>
	scans(from, to).map(({ parcel, step }) => scanned(parcel, step));

export const bodyOf = (message: object | string): string =>
	typeof message === 'string' ? message : JSON.stringify(message);

/** Polls a condition. Gives up after a minute, so that a failing test stops its server. */
export async function until(holds: () => unknown): Promise<void> {
	const signal = AbortSignal.timeout(60_000);
	while (!(await holds())) await setTimeout(50, undefined, { signal });
}
