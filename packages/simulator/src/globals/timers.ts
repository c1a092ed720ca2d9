import { AsyncLocalStorage } from 'node:async_hooks';
import type { SimulatedProcess, Timeout } from '../kernel/kernel.ts';
import { MICROSECOND_MS, type Scheduled } from '../kernel/scheduler.ts';
import type { Callable, Patches } from './patch.ts';
import { currentRun, inside } from './run.ts';

/** Node uses 1 for delays outside of its range. */
const SHORTEST_MS = 1;
const LONGEST_MS = 2_147_483_647;

const IMMEDIATELY = -1;

/**
 * The timers of one process. Each is a separate event. The order of simultaneous events is random,
 * but Node runs simultaneous timers in order, so they form a queue: the first event of that time
 * takes the first timer.
 */
class ProcessTimers {
	readonly #process: SimulatedProcess;
	readonly #lines = new Map<number, VirtualTimer[]>();
	readonly #byId = new Map<number, VirtualTimer>();
	#lastId = 0;

	constructor(process: SimulatedProcess) {
		this.#process = process;
	}

	nextId(): number {
		return ++this.#lastId;
	}

	/** @param delayMs By the clock of the process; `IMMEDIATELY` for after the earlier immediates. */
	line(timer: VirtualTimer, delayMs: number): { event: Scheduled; leave: () => void } {
		const { kernel } = currentRun();
		const isTimed = delayMs !== IMMEDIATELY;
		// A timer must not fire early because of rounding to microseconds.
		const trueMs = (isTimed ? this.#process.trueDelayMs(delayMs) : 0) + MICROSECOND_MS;
		const due = isTimed ? Math.round((kernel.nowMs + trueMs) * 1_000) : IMMEDIATELY;
		const line = this.#lines.getOrInsertComputed(due, () => []);
		line.push(timer);
		const emptied = (): void => {
			if (line.length === 0 && this.#lines.get(due) === line) this.#lines.delete(due);
		};
		const kind = isTimed ? 'timer' : 'immediate';
		const event = kernel.after(trueMs, this.#process, kind, timer.id, () => {
			const first = line.shift();
			emptied();
			first?.fire();
		});
		return {
			event,
			leave: () => {
				const place = line.indexOf(timer);
				if (place >= 0) line.splice(place, 1);
				emptied();
			},
		};
	}

	pending(): readonly VirtualTimer[] {
		return [...this.#lines.values()].flat();
	}

	remember(timer: VirtualTimer): void {
		this.#byId.set(timer.id, timer);
	}

	forget(timer: VirtualTimer): void {
		this.#byId.delete(timer.id);
	}

	find(id: number): VirtualTimer | undefined {
		return this.#byId.get(id);
	}
}

const timersOf = new WeakMap<SimulatedProcess, ProcessTimers>();

/** The result of `setTimeout`, `setInterval` and `setImmediate` in a process. */
class VirtualTimer {
	readonly id: number;
	readonly #timers: ProcessTimers;
	readonly #run: () => void;
	readonly #delayMs: number;
	readonly #repeats: boolean;
	#place: { event: Scheduled; leave: () => void } | undefined;
	#isCleared = false;
	#hasRef = true;
	#timeout: Timeout | undefined;

	constructor(
		timers: ProcessTimers,
		callback: Callable,
		args: unknown[],
		{ delayMs, repeats }: { readonly delayMs: number; readonly repeats: boolean },
	) {
		this.id = timers.nextId();
		this.#timers = timers;
		this.#delayMs = delayMs;
		this.#repeats = repeats;
		// Preserves the async context of the waiting code, such as its call.
		const resume = AsyncLocalStorage.snapshot();
		this.#run = () => resume(() => Reflect.apply(callback, this, args));
		this.#place = timers.line(this, delayMs);
	}

	/** Static, because Node's timers have no such member. */
	static timeoutOf(timer: VirtualTimer, process: SimulatedProcess): Timeout {
		const place = timer.#place;
		const timeout: Timeout = {
			delayMs: timer.#delayMs,
			isPending: () => process.alive && timer.#place === place,
			expire: () => {
				if (timeout.isPending()) timer.#makeDue();
			},
			tickIntervals: () => {
				for (const one of timer.#timers.pending()) {
					if (one.#repeats && one.#delayMs < timer.#delayMs) one.#makeDue();
				}
			},
			pendingDelaysMs: () =>
				timer.#timers.pending().flatMap((one) => (one.#repeats ? [] : one.#delayMs)),
		};
		timer.#timeout = timeout;
		return timeout;
	}

	fire(): void {
		this.#place = undefined;
		if (this.#timeout !== undefined) this.#timeout.firedMs ??= currentRun().kernel.nowMs;
		if (!this.#repeats) this.#timers.forget(this);
		this.#run();
		if (this.#repeats && !this.#isCleared && this.#place === undefined) this.#start();
	}

	clear(): void {
		this.#isCleared = true;
		this.#timers.forget(this);
		this.#leave();
	}

	/**
	 * Does nothing: Node's timers keep their process alive, but a simulated process ends only with
	 * its machine.
	 */
	ref(): this {
		this.#hasRef = true;
		return this;
	}

	unref(): this {
		this.#hasRef = false;
		return this;
	}

	hasRef(): boolean {
		return this.#hasRef;
	}

	refresh(): this {
		if (this.#isCleared) return this;
		this.#leave();
		this.#start();
		return this;
	}

	close(): this {
		this.clear();
		return this;
	}

	[Symbol.toPrimitive](): number {
		if (!this.#isCleared) this.#timers.remember(this);
		return this.id;
	}

	[Symbol.dispose](): void {
		this.clear();
	}

	#start(): void {
		this.#place = this.#timers.line(this, this.#delayMs);
	}

	#makeDue(): void {
		this.#leave();
		this.#place = this.#timers.line(this, 0);
	}

	#leave(): void {
		this.#place?.event.cancel();
		this.#place?.leave();
		this.#place = undefined;
	}
}

/** Makes the timers of `node:timers` use virtual time, by the clock of the machine. */
export function patchTimers(patches: Patches, timers: Readonly<Record<string, unknown>>): void {
	for (const name of ['setTimeout', 'setInterval', 'setImmediate']) {
		patches.virtual(timers, name, (process, [callback, ...args], original) => {
			if (typeof callback !== 'function') return original();
			const delayMs = name === 'setImmediate' ? IMMEDIATELY : ownDelay(args.shift());
			const repeats = name === 'setInterval';
			const own = timersOf.getOrInsertComputed(process, () => new ProcessTimers(process));
			const timer = new VirtualTimer(own, callback as Callable, args, { delayMs, repeats });
			if (name === 'setTimeout') process.kernel.onTimeout?.(VirtualTimer.timeoutOf(timer, process));
			return timer;
		});
		patches.value(globalThis, name, timers[name]);
	}
	for (const name of ['clearTimeout', 'clearInterval', 'clearImmediate']) {
		patches.method(timers, name, (original) => (timer) => {
			const virtual = timer instanceof VirtualTimer ? timer : findVirtual(timer);
			if (virtual === undefined) return original(timer);
			virtual.clear();
			return undefined;
		});
		patches.value(globalThis, name, timers[name]);
	}
}

function findVirtual(id: unknown): VirtualTimer | undefined {
	if (typeof id !== 'number' && typeof id !== 'string') return undefined;
	const process = inside();
	return process === undefined ? undefined : timersOf.get(process)?.find(Number(id));
}

function ownDelay(delayMs: unknown): number {
	const ms = Number(delayMs);
	return ms >= SHORTEST_MS && ms <= LONGEST_MS ? Math.trunc(ms) : SHORTEST_MS;
}
