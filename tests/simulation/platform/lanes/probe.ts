import assert from 'node:assert/strict';
import type { World } from '@flotilla/simulator';
import { Desk, type Order, probeUrl } from './contracts.ts';

/** One run of a handler, in the time of the world. */
export interface Run {
	readonly name: string;
	readonly machine: string;
	readonly tenant?: string;
	/** Its `scheduledAt`. */
	readonly forMs?: number;
	readonly beganMs: number;
	endedMs?: number;
}

/** Enqueues work, and watches it run. */
export class Probe {
	readonly #world: World;
	readonly #runs: Run[] = [];
	#sent = 0;

	constructor(world: World) {
		this.#world = world;
		world.double(probeUrl, async (request) => {
			const { phase, ...run } = (await request.json()) as Run & { phase: string };
			const open = this.#runs.findLast(({ name, endedMs }) => name === run.name && !endedMs);
			if (phase === 'begin') this.#runs.push({ ...run, beganMs: world.nowMs() });
			else if (open !== undefined) open.endedMs = world.nowMs();
			return new Response();
		});
	}

	enqueue(...orders: Order[]): Promise<void> {
		const idempotencyKey = `${this.#sent++}`;
		return this.#world.retry(() =>
			this.#world.client(Desk).enqueue({ orders }, { idempotencyKey }),
		);
	}

	/** The runs whose names contain a string, in the order of their beginnings. */
	runs(text = ''): readonly Run[] {
		return this.#runs.filter(({ name }) => name.includes(text));
	}

	names(text = ''): readonly string[] {
		return this.runs(text).map(({ name }) => name);
	}

	/** The most runs that have overlapped. */
	mostAtOnce(text: string): number {
		const runs = this.runs(text);
		const at = (ms: number) =>
			runs.filter(({ beganMs, endedMs = Infinity }) => beganMs <= ms && ms < endedMs);
		return Math.max(0, ...runs.map(({ beganMs }) => at(beganMs).length));
	}

	async until(what: string, holds: () => boolean, withinMs = 60_000): Promise<void> {
		const endMs = this.#world.nowMs() + withinMs;
		while (!holds()) {
			assert.ok(this.#world.nowMs() < endMs, `it did not happen in time that ${what}`);
			await this.#world.sleep(50);
		}
	}

	/** Waits until the queue is empty. */
	drained(withinMs?: number): Promise<void> {
		const isEmpty = () =>
			this.#world.rows('desk')`select 1 from flotilla_jobs limit 1`.length === 0;
		return this.until('all jobs ended', isEmpty, withinMs);
	}
}

export function order(
	command: Order['command'],
	name: string,
	forMs = 0,
	options: Order['options'] = {},
): Order {
	return { command, task: { name, forMs }, options };
}

/** So many orders, with numbers after their names. */
export function orders(count: number, { task, ...rest }: Order): Order[] {
	return Array.from({ length: count }, (_, index) => ({
		...rest,
		task: { ...task, name: `${task.name} ${index}` },
	}));
}
