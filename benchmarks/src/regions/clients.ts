import { setTimeout as sleep } from 'node:timers/promises';
import { type Consistency, isFlotillaError } from 'flotilla';
import { type Operation, Seen } from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import { Journal, type Layout, type Region } from './layout.ts';

/** The pause of a client between two calls, and the interval of the strong reads. */
const PAUSE_MS = 50;
const STRONG_EVERY_MS = 100;

export type Kind = Consistency | 'causal after a write' | 'write' | 'write in eu';

/** One call as its client saw it. All clients but that of `write in eu` are in `us`. */
export interface Call {
	readonly kind: Kind;
	readonly writer: Region;
	readonly calledAt: number;
	returnedAt: number;
	/** The number that it has written or read. */
	number?: number;
	/** For a read: whether the instance in `us` has served it from the standby. */
	isLocal?: boolean;
	error?: string;
}

/** Clients that call until `stop`, and record each call. */
export class Clients {
	readonly calls: Call[] = [];
	readonly #running: Promise<unknown>[] = [];
	readonly #stopped = new Set<Region>();

	constructor({ caller, eu }: Layout) {
		const [reader, writer] = [new Seen(), new Seen()];
		this.#repeat('us', () => this.#read(caller, 'eventual', 'eu'));
		this.#repeat('us', () => this.#read(caller, 'causal', 'eu', reader));
		// These do not wait for each other, so they pile up while the primary is silent.
		this.#repeat('us', () => {
			this.#running.push(this.#read(caller, 'strong', 'eu'));
			return sleep(STRONG_EVERY_MS - PAUSE_MS);
		});
		this.#repeat('us', async (number) => {
			await this.#write(caller, 'us', number, writer);
			await this.#read(caller, 'causal after a write', 'us', writer);
		});
		this.#repeat('eu', (number) => this.#write(eu, 'eu', number));
	}

	/** The clients of a region make no further call. */
	stop(region: Region): void {
		this.#stopped.add(region);
	}

	/** Resolves when the calls of stopped clients have ended. */
	ended(): Promise<unknown> {
		return Promise.all(this.#running);
	}

	#repeat(region: Region, step: (number: number) => Promise<unknown>): void {
		const loop = async (): Promise<void> => {
			for (let number = 1; !this.#stopped.has(region); number++) {
				await step(number);
				await sleep(PAUSE_MS);
			}
		};
		this.#running.push(loop());
	}

	#read(fleet: Fleet, kind: Consistency | 'causal after a write', writer: Region, seen?: Seen) {
		const consistency = kind === 'causal after a write' ? 'causal' : kind;
		return this.#record({ kind, writer }, async (call) => {
			const result = await fleet.invoke(operationOf('last'), { writer }, { consistency, seen });
			const { number, instance, isStandby } = result as Record<string, unknown>;
			call.number = Number(number);
			call.isLocal = instance === 'us' && isStandby === true;
		});
	}

	/** Repeats a write under its idempotency key until it succeeds. */
	async #write(fleet: Fleet, writer: Region, number: number, seen?: Seen): Promise<void> {
		const kind = writer === 'eu' ? 'write in eu' : 'write';
		const origin = { idempotencyKey: `${writer}-${number}`, seen };
		const send = () => fleet.invoke(operationOf('append'), { writer, number }, origin);
		while (!(await this.#record({ kind, writer, number }, send)) && !this.#stopped.has(writer))
			await sleep(PAUSE_MS);
	}

	/** Resolves with whether the call has succeeded. */
	async #record(
		known: Pick<Call, 'kind' | 'writer' | 'number'>,
		send: (call: Call) => Promise<unknown>,
	): Promise<boolean> {
		const call: Call = { ...known, calledAt: performance.now(), returnedAt: Infinity };
		this.calls.push(call);
		try {
			await send(call);
		} catch (error) {
			if (!isFlotillaError(error)) throw error;
			call.error = error.code;
		}
		call.returnedAt = performance.now();
		return call.error === undefined;
	}
}

function operationOf(name: string): Operation {
	return Journal.operations.get(name) as Operation;
}
