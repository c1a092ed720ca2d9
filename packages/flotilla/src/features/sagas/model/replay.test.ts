import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import { DeclaredError } from '../../../contract/declared-error.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import { defaultLimits } from '../../../limits.ts';
import { Attempt } from '../runner/attempt.ts';
import { type Changes, type Entry, Journal } from './journal.ts';
import type { Ending } from './saga.ts';
import type { Signal } from './waits.ts';

/** The code of a saga. Names repeat, because branches often share code. */
type Plan =
	| { readonly type: 'step' | 'rejection' | 'tx'; readonly name: string }
	| { readonly type: 'sleep'; readonly ms: number }
	| { readonly type: 'wait'; readonly name: string; readonly ms: number }
	| { readonly type: 'sequence' | 'all' | 'race'; readonly parts: readonly Plan[] };

const name = fc.constantFrom('a', 'b');
const ms = fc.integer({ min: 0, max: 60 });
const { plan } = fc.letrec<{ plan: Plan }>((tie) => {
	const parts = fc.array(tie('plan'), { minLength: 1, maxLength: 4 });
	return {
		plan: fc.oneof(
			{ maxDepth: 4 },
			fc.record({ type: fc.constantFrom('step', 'step', 'rejection', 'tx'), name }),
			fc.record({ type: fc.constant('sleep'), ms }),
			fc.record({ type: fc.constant('wait'), name, ms }),
			fc.record({ type: fc.constantFrom('sequence', 'sequence', 'all', 'race'), parts }),
		),
	};
});

/** The signals that a plan waits for, once for each wait. */
function signalsOf(plan: Plan): readonly string[] {
	if ('parts' in plan) return plan.parts.flatMap(signalsOf);
	return plan.type === 'wait' ? [plan.name] : [];
}

/** The signals of the waits that begin with a plan, before any outcome. */
function firstSignalsOf(plan: Plan): readonly string[] {
	if (!('parts' in plan)) return signalsOf(plan);
	return plan.parts.slice(0, plan.type === 'sequence' ? 1 : undefined).flatMap(firstSignalsOf);
}

/** The signals of the waits that may be open after a plan has ended, in the losers of its races. */
function leftSignalsOf(plan: Plan): readonly string[] {
	if (!('parts' in plan)) return [];
	const hasLosers = plan.type === 'race' && plan.parts.length > 1;
	return plan.parts.flatMap(hasLosers ? signalsOf : leftSignalsOf);
}

/** Whether two waits for a signal may begin neither together nor one after the other, which fails a saga. */
function mayOverlap(plan: Plan, name: string): boolean {
	if (!('parts' in plan)) return false;
	if (plan.parts.some((part) => mayOverlap(part, name))) return true;
	const count = (names: readonly string[]): number => names.filter((one) => one === name).length;
	const waiting = plan.parts.filter((part) => signalsOf(part).includes(name));
	if (plan.type === 'sequence')
		return waiting.slice(0, -1).some((part) => leftSignalsOf(part).includes(name));
	return waiting.length > 1 && count(firstSignalsOf(plan)) < count(signalsOf(plan));
}

/** Its first branch waits for a signal again, while the second one still waits for it. */
const overlapping: Plan = {
	type: 'all',
	parts: [
		{ type: 'sequence', parts: [0, 0].map((ms) => ({ type: 'wait', name: 'a', ms })) },
		{ type: 'wait', name: 'a', ms: 60 },
	],
};

/** The database and the clock, which outlive the attempts. */
class World {
	readonly clock = new ManualClock();
	/** The results that the code had learned when it asked for each effect, and in the end. */
	readonly histories: (readonly string[])[] = [];
	readonly #entries = new Map<string, Entry>();
	readonly #signals = new Map<number, Signal>();
	#signalled = 0;
	readonly #random: () => number;
	#crashes = 0;

	constructor(seed: number) {
		this.#random = randomFrom(seed);
	}

	chance(probability: number): boolean {
		return this.#random() < probability;
	}

	/** Takes some time, and a value that is another one each time. */
	async work(): Promise<number> {
		const delayMs = Math.floor(this.#random() * 30);
		await new Promise<void>((resolve) => this.clock.setTimer(delayMs, resolve));
		return this.#random();
	}

	/** Runs the code once. Returns its ending; `undefined` after a crash. */
	async attempt(code: (s: Attempt) => Promise<unknown>): Promise<Ending | undefined> {
		const { clock } = this;
		const crashed = Promise.withResolvers<undefined>();
		let isDead = false;
		const write = async (
			{ entries, taken }: Changes,
			committed: readonly string[][] = [],
		): Promise<void> => {
			await this.work();
			if (isDead) return new Promise(() => {});
			const isLast = this.#crashes < 8 && this.chance(0.3);
			if (!isLast || this.chance(0.5)) {
				for (const entry of entries) this.#entries.set(entry.step, entry);
				for (const signal of taken) this.#signals.delete(signal);
				this.histories.push(...committed);
			}
			if (!isLast) return;
			this.#crashes++;
			isDead = true;
			crashed.resolve(undefined);
			return new Promise(() => {});
		};
		const journal = new Journal([...this.#entries.values()]);
		const s = new Attempt({
			dependsOn: async () => true,
			journal,
			clock,
			write,
			isCompensating: false,
			readWaitInputs: async (after) => {
				const signals = [...this.#signals.values()].filter(({ number }) => number > after);
				const outside = { nowMs: clock.wallMs(), signals, signalled: this.#signalled };
				await this.work();
				return outside;
			},
			skipped: () => {},
			within: (_, work) =>
				work({ signal: new AbortController().signal, idempotencyKey: '', write() {} }),
			send: async () => {},
			compensateChild: async () => undefined,
			effectsOf: () => ({ hasCalled: false, mayHaveEffect: false }),
			transact: async (_, work, changesOf) => {
				const committed: string[][] = [];
				const changes = changesOf(await work(committed));
				await write(changes, committed);
				return changes;
			},
			limits: defaultLimits,
		});
		const ending = await Promise.race([
			s.run(() => {
				s.enter();
				return code(s);
			}),
			crashed.promise,
		]);
		if (ending !== undefined) await Promise.race([write(journal.unwritten), crashed.promise]);
		if (ending?.type === 'waits') {
			while (clock.wallMs() < ending.untilMs && this.#signalled === ending.signalled) {
				await this.work();
			}
		}
		return isDead ? undefined : ending;
	}

	/** Lets some time go by, in which a signal may come. */
	pass(): void {
		this.clock.advance(3);
		if (this.#signalled < 12 && this.chance(0.1)) this.signal(this.chance(0.5) ? 'a' : 'b');
	}

	signal(name: string): void {
		const number = ++this.#signalled;
		this.#signals.set(number, { name, number, value: `${number}`, atMs: this.clock.wallMs() });
	}
}

function randomFrom(seed: number): () => number {
	let state = seed;
	return () => {
		state = (state + 0x6d2b79f5) | 0;
		let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
		mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
		return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
	};
}

/** Some signals have no meaning for the code. */
const problemOf = async ({ value }: Signal): Promise<string | undefined> =>
	Number(value) % 5 === 0 ? 'a multiple of five' : undefined;

/** Runs a plan and notes each result that its code learns. */
async function follow(
	plan: Plan,
	s: Attempt,
	world: World,
	learned: string[],
	path = '',
): Promise<void> {
	const each = (parts: readonly Plan[]): Promise<void>[] =>
		parts.map((part, index) => follow(part, s, world, learned, `${path}.${index}`));
	if (plan.type === 'all') return void (await Promise.all(each(plan.parts)));
	if (plan.type === 'race') return Promise.race(each(plan.parts));
	if (plan.type === 'sequence') {
		for (const [index, part] of plan.parts.entries()) {
			await follow(part, s, world, learned, `${path}.${index}`);
		}
		return;
	}
	const before = [...learned];
	const effect = async (): Promise<number> => {
		world.histories.push(before);
		const result = await world.work();
		if (plan.type === 'rejection') throw new DeclaredError('x@1/y', 'no', result);
		return result;
	};
	const result = await {
		step: () => s.step((plan as { name: string }).name, effect),
		rejection: () => s.step((plan as { name: string }).name, effect).catch(({ data }) => data),
		tx: () =>
			s.transaction((plan as { name: string }).name, (committed) => {
				(committed as string[][]).push(before);
				return world.clock.wallMs();
			}),
		sleep: () => s.wait('sleep', { signals: [], forMs: (plan as { ms: number }).ms }),
		wait: () => {
			const { name, ms } = plan as { name: string; ms: number };
			return s.wait(`wait ${name}`, { signals: [name], forMs: ms, problemOf });
		},
	}[plan.type]();
	learned.push(`${path} ${result}`);
}

test('the code learns the same results in the same order, however often it runs again', async () => {
	await fc.assert(
		fc.property(plan, fc.integer(), async (plan, seed) => {
			const world = new World(seed);
			let isRunning = true;
			const running = (async () => {
				for (;;) {
					const learned: string[] = [];
					const ending = await world.attempt(async (s) => {
						await follow(plan, s, world, learned);
						return [...learned];
					});
					if (ending?.type === 'failed') {
						if (isFlotillaError(ending.error, 'FLOTILLA_WAITS_OVERLAP')) {
							const name = /The step 'wait (\w)/.exec(ending.error.message)?.[1] ?? '';
							assert.ok(mayOverlap(plan, name), ending.error);
							// The saga has failed for good, and its histories up to here must agree.
							return;
						}
						// An operator sends another signal to a wait that could read none, and retries.
						const name = /The wait for '(\w)' is over/.exec(String(ending.error))?.[1];
						if (name === undefined) throw ending.error;
						world.signal(name);
					}
					if (ending?.type === 'completed') {
						world.histories.push(ending.result as readonly string[]);
						return;
					}
				}
			})().finally(() => {
				isRunning = false;
			});
			running.catch(() => {});
			while (isRunning) {
				world.pass();
				await setImmediate();
			}
			await running;
			const ordered = world.histories.toSorted((left, right) => left.length - right.length);
			const longest = ordered.at(-1) ?? [];
			for (const history of ordered) {
				assert.deepEqual(history, longest.slice(0, history.length));
			}
		}),
		{ numRuns: 300, examples: [[overlapping, 0]] },
	);
});
