import { isFlotillaError } from 'flotilla';
import {
	type Failure,
	type FailureKind,
	messageOf,
	nameOf,
	violationIn,
} from '../kernel/assertions.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { MachineProcess } from '../kernel/process.ts';
import type { Machine } from '../machine/machine.ts';
import { describeError } from '../modules/import-failure.ts';

/** The world, for the phases of its run. */
export interface RunTarget {
	readonly kernel: Kernel;
	/** Whether every process has started and is known to all others that need it. */
	ready(): boolean;
	notReady(): readonly Pick<Machine, 'name' | 'startError'>[];
	/** Starts the faults. */
	breakThings(): void;
	/** Ends all faults and starts all machines that are down. */
	heal(): void;
	/** Runs the scenario. */
	runScenario(): Promise<void>;
	/** Describes the last error after which `retry` retried. */
	lastRejection(): string | undefined;
	/** The stack of the call that was rejected with an error; empty for any other error. */
	framesOfCall(error: unknown): string;
	/** Returns the failure to report, which differs if a check itself has a mistake. */
	attribute(failure: Failure, frames?: string): Failure;
	/** The conditions that must hold at the end. Each throws or returns `false` until it holds. */
	readonly livenessChecks: ReadonlyMap<string, () => unknown>;
	/** Each checks an invariant that has not been checked yet, and would otherwise pass unseen. */
	readonly uncheckedInvariants: ReadonlySet<() => void>;
}

/** The interval at which a phase checks its conditions. */
const POLL_INTERVAL_MS = 50;

/**
 * The two phases of a run. Safety: faults strike while the scenario runs, and no invariant may be
 * violated. Liveness: all faults end, and everything must complete.
 */
export class RunPhases {
	readonly failures: Failure[] = [];
	readonly #target: RunTarget;
	readonly #process: MachineProcess;
	readonly #forMs: number;
	readonly #settleMs: number;
	readonly #whenHealed: (() => void)[] = [];
	#hasBegun = false;
	#healed = false;
	#played = false;
	#progressMs = -Infinity;
	#done = false;

	constructor(
		target: RunTarget,
		process: MachineProcess,
		times: { forMs: number; settleMs: number },
	) {
		this.#target = target;
		this.#process = process;
		this.#forMs = times.forMs;
		this.#settleMs = times.settleMs;
	}

	/** Whether the run has ended. */
	get done(): boolean {
		return this.#done;
	}

	get isHealed(): boolean {
		return this.#healed;
	}

	get hasScenarioEnded(): boolean {
		return this.#played;
	}

	/** See `Report.hasFailedToStart`. */
	get hasFailedToStart(): boolean {
		return this.failures.some(({ name }) => !this.#hasBegun || name === 'the start');
	}

	/** Schedules the run. */
	start(): void {
		this.#after(0, 'scenario', () => void this.#conduct());
	}

	/** Resolves when the faults have ended. */
	healed(): Promise<void> {
		return new Promise((resolve) => {
			if (this.#healed) resolve();
			else this.#whenHealed.push(resolve);
		});
	}

	sleep(ms: number): Promise<void> {
		return new Promise((resolve) => this.#after(ms, 'timer', resolve));
	}

	/**
	 * Ends the run with a failure. Only the first failure counts, because others are often its
	 * consequences. It may even come in the last event of the run.
	 *
	 * @param frames The stack of an error that no handler has thrown.
	 */
	fail(kind: FailureKind, name: string, message: string, frames?: string): void {
		if (this.failures.length > 0) return;
		const { nowMs } = this.#target.kernel;
		this.failures.push(this.#target.attribute({ kind, name, message, atMs: nowMs }, frames));
		this.#target.kernel.note('world', 'failure', `${kind} ${name}`, () => `${name}: ${message}`);
		this.#done = true;
	}

	/** Ends the run without the rest of its scenario. */
	end(): void {
		this.#done = true;
	}

	async #conduct(): Promise<void> {
		if (!(await this.#hasStarted())) return this.#failToStart('the start');
		this.#hasBegun = true;
		this.#target.breakThings();
		this.#after(this.#forMs, 'heal', () => this.heal());
		this.#limitScenario(this.#forMs + this.#settleMs);
		try {
			await this.#target.runScenario();
		} catch (error) {
			// The drive reports escapes itself.
			if (isFlotillaError(error, 'FLOTILLA_SIM_ESCAPE')) return;
			const { text, frames } = describeError(error);
			this.fail('scenario', nameOf(error), text, this.#target.framesOfCall(error) + frames);
		}
		this.#played = true;
		this.heal();
		if (!(await this.#becomesReady())) return this.#failToStart('healing');
		await this.untilChecksPass(this.#target.livenessChecks, 'the scenario had ended');
		for (const verify of this.#target.uncheckedInvariants) verify();
		this.#done = true;
	}

	/** Gives the scenario `settleMs` again, after a wait that it expects. */
	progressed(waitMs = 0): void {
		this.#progressMs = Math.max(this.#progressMs, this.#target.kernel.nowMs + waitMs);
	}

	#limitScenario(ms: number): void {
		this.#after(ms, 'limit', () => {
			if (this.#played) return;
			const leftMs = this.#progressMs + this.#settleMs - this.#target.kernel.nowMs;
			const message = `the scenario had not ended ${this.#settleMs} ms after the world had healed`;
			if (leftMs >= 1) this.#limitScenario(leftMs);
			else this.fail('no progress', 'the scenario', this.#withLastRejection(message));
		});
	}

	/** Ends all faults, at the planned time or earlier. */
	heal(): void {
		if (this.#healed) return;
		this.#healed = true;
		this.#target.heal();
		for (const resolve of this.#whenHealed) resolve();
	}

	/** A long start, such as one with many migrations, may never complete under faults. It must without them. */
	async #hasStarted(): Promise<boolean> {
		if (await this.#becomesReady()) return true;
		const { faults } = this.#target.kernel;
		if (faults.records.length === 0) return false;
		faults.suspend(Infinity);
		const isReady = await this.#becomesReady();
		faults.suspend(0);
		return isReady;
	}

	/** Waits for at most `settleMs`. */
	async #becomesReady(): Promise<boolean> {
		const limitMs = this.#target.kernel.nowMs + this.#settleMs;
		while (!this.#target.ready()) {
			if (this.#target.kernel.nowMs >= limitMs) return false;
			await this.sleep(POLL_INTERVAL_MS);
		}
		return true;
	}

	#failToStart(what: string): void {
		const machines = this.#target.notReady();
		const byError = Map.groupBy(machines, ({ startError }) => startError?.text);
		const groups = [...byError].map(([text, alike]) => {
			const names = alike.map(({ name }) => name).join(', ');
			return text === undefined ? names : `${names} (${text})`;
		});
		const frames = machines.map(({ startError }) => startError?.frames ?? '').join('');
		this.fail('no progress', what, `${groups.join('; ')} did not start`, frames);
	}

	/**
	 * Repeats checks until each has held. Fails the run if that takes `settleMs` without faults.
	 *
	 * @param since The moment from which they should hold, for a message.
	 */
	async untilChecksPass(checks: ReadonlyMap<string, () => unknown>, since: string): Promise<void> {
		const open = new Map(checks);
		const reasons = new Map<string, string>();
		/** The running check, which may wait for something that never happens. */
		let asked: string | undefined;
		const giveUp = (): void => {
			const [first] = open.keys();
			const pending = `it had not been decided ${this.#settleMs} ms after ${since}`;
			if (this.#done || first === undefined) return;
			if (asked === undefined) this.fail('eventually', first, reasons.get(first) ?? '');
			else this.fail('eventually', asked, reasons.get(asked) ?? this.#withLastRejection(pending));
		};
		const limit = (): void => {
			if (open.size === 0) return;
			// This limit comes before that of the scenario.
			this.progressed(POLL_INTERVAL_MS);
			this.#after(this.#settleMs, 'limit', giveUp);
		};
		if (this.#healed) limit();
		else this.#whenHealed.push(limit);
		while (open.size > 0 && !this.#done) {
			for (const [name, check] of open) {
				asked = name;
				const reason = await whyNot(check);
				asked = undefined;
				if (reason === undefined) open.delete(name);
				else reasons.set(name, reason);
			}
			if (open.size > 0) await this.sleep(POLL_INTERVAL_MS * 4);
		}
	}

	#withLastRejection(message: string): string {
		const last = this.#target.lastRejection();
		return last === undefined ? message : `${message}; the last error in it was: ${last}`;
	}

	#after(ms: number, kind: string, run: () => void): void {
		this.#target.kernel.after(ms, this.#process, kind, '', run);
	}
}

async function whyNot(check: () => unknown): Promise<string | undefined> {
	try {
		return violationIn(await check());
	} catch (error) {
		return messageOf(error);
	}
}
