import { bytesOfEach, type HeapBytes } from './heap-bytes.ts';
import { heapBytesOf } from './heap-probes.ts';
import { measureTree, processesOf, type Usage } from './process-tree.ts';
import type { Subject } from './subject.ts';

/** The results of one round. */
export interface Round {
	readonly operations: number;
	readonly handlerRuns: number;
	readonly elapsedMs: number;
	/**
	 * The user and system time of the whole process, including the compiler and the garbage
	 * collector; or of the processes that the subject names, with their descendants.
	 */
	readonly cpuUs: number;
	/** The part of `cpuUs` that a database server took, if the subject names one. */
	readonly serverCpuUs: number | undefined;
	/** The durations of the sampled operations. */
	readonly samplesMs: Float64Array;
	readonly rssBytes: number;
}

/**
 * One operation is timed in each interval of this length. Timing all would slow fast subjects down.
 */
const SAMPLE_EVERY_MS = 0.1;

/** The length of a warm-up round. Each determines the sampling rate of the next. */
const WARM_UP_SLICE_MS = 50;
/** Longer, because subjects that warm up by count have slow operations. */
const COUNTED_SLICE_MS = 500;

/**
 * The event loop turns at this interval. Calls that only use microtasks would otherwise prevent all
 * timers, and the subject's work in timers (flushing, collecting) would not be measured.
 */
const TURN_EVERY_MS = 5;

/** Runs rounds of one subject and checks its responses. */
export class Meter {
	readonly #subject: Subject;
	readonly #sampleEvery = new Map<number, number>();
	#n = 0;

	constructor(subject: Subject) {
		this.#subject = subject;
	}

	async warmUp(concurrency: number, durationMs: number): Promise<void> {
		const endMs = performance.now() + durationMs;
		while (performance.now() < endMs) await this.round(concurrency, WARM_UP_SLICE_MS);
	}

	/**
	 * Runs at least this many operations, because the compiler optimises by count and not by time. Stops earlier at
	 * the time limit. Returns the number of operations.
	 */
	async warmUpBy(concurrency: number, operations: number, limitMs = Infinity): Promise<number> {
		const endMs = performance.now() + limitMs;
		let done = 0;
		while (done < operations && performance.now() < endMs) {
			done += (await this.round(concurrency, COUNTED_SLICE_MS)).operations;
		}
		return done;
	}

	/** @throws {Error} The handler did not run once per operation, or a response was wrong. */
	async round(concurrency: number, durationMs: number): Promise<Round> {
		const runsBefore = await this.#subject.handlerRuns();
		const sampleEvery = this.#sampleEvery.get(concurrency) ?? 1;
		const stretch = new Stretch(this.#subject, this.#n, sampleEvery, durationMs);
		const { serverProcesses } = this.#subject;
		const serverUsage = serverProcesses && measureTree(serverProcesses);
		const usage = this.#measure();
		const startMs = performance.now();
		await Promise.all(Array.from({ length: concurrency }, () => stretch.caller()));
		const elapsedMs = performance.now() - startMs;
		const { cpuUs, rssBytes } = usage();
		const serverCpuUs = serverUsage?.().cpuUs;
		const operations = (stretch.n - this.#n) * (this.#subject.operationsAtOnce ?? 1);
		this.#n = stretch.n;
		const handlerRuns = (await this.#subject.handlerRuns()) - runsBefore;
		if (stretch.wrong > 0) {
			throw new Error(`${stretch.wrong} of ${operations} results were wrong.`);
		}
		if (handlerRuns !== operations) {
			throw new Error(`${operations} operations ended but handlers ran ${handlerRuns} times.`);
		}
		// An odd number, so that the samples cover all of 64 callers.
		const next = Math.round((operations / elapsedMs) * SAMPLE_EVERY_MS) | 1;
		this.#sampleEvery.set(concurrency, next);
		const samplesMs = Float64Array.from(stretch.samplesMs);
		return { operations, handlerRuns, elapsedMs, cpuUs, serverCpuUs, samplesMs, rssBytes };
	}

	/** Runs a round in which the heap bytes of an operation are counted. Returns `undefined` for a subject without Node. */
	async heapRound(concurrency: number, durationMs: number): Promise<HeapBytes | undefined> {
		const tree = this.#subject.processes?.();
		let operations = 0;
		const bytes = await heapBytesOf(tree ? processesOf(tree) : [process.pid], async () => {
			({ operations } = await this.round(concurrency, durationMs));
		});
		return bytes && bytesOfEach(bytes, operations);
	}

	#measure(): () => Usage {
		const { processes } = this.#subject;
		if (processes !== undefined) return measureTree(processes);
		const before = process.cpuUsage();
		return () => {
			const { user, system } = process.cpuUsage(before);
			return { cpuUs: user + system, rssBytes: process.memoryUsage.rss() };
		};
	}
}

/** The shared state of the callers in one round. */
class Stretch {
	readonly samplesMs: number[] = [];
	wrong = 0;
	/** The number of the next operation. */
	n: number;
	readonly #subject: Subject;
	readonly #sampleEvery: number;
	readonly #endMs: number;
	#untilSample: number;
	#isOver = false;
	#turnedMs: number;
	#turn: Promise<void> | undefined;

	constructor(subject: Subject, n: number, sampleEvery: number, durationMs: number) {
		this.#subject = subject;
		this.n = n;
		this.#sampleEvery = sampleEvery;
		this.#untilSample = sampleEvery;
		this.#turnedMs = performance.now();
		this.#endMs = this.#turnedMs + durationMs;
	}

	/** Runs one operation after another. */
	async caller(): Promise<void> {
		const subject = this.#subject;
		while (!this.#isOver) {
			if (this.#turn !== undefined) {
				await this.#turn;
				continue;
			}
			const n = this.n++;
			if (--this.#untilSample > 0) {
				if (!subject.isRight(n, await subject.operate(n))) this.wrong++;
				continue;
			}
			this.#untilSample = this.#sampleEvery;
			const startMs = performance.now();
			if (!subject.isRight(n, await subject.operate(n))) this.wrong++;
			this.#sampled(startMs, performance.now());
		}
	}

	/** Records a sample. The clock is only read here. */
	#sampled(startMs: number, nowMs: number): void {
		this.samplesMs.push(nowMs - startMs);
		if (nowMs >= this.#endMs) this.#isOver = true;
		else if (this.#turn === undefined && nowMs - this.#turnedMs > TURN_EVERY_MS) {
			this.#turn = new Promise((resolve) => {
				setImmediate(() => {
					this.#turn = undefined;
					this.#turnedMs = performance.now();
					resolve();
				});
			});
		}
	}
}
