import { databaseMachineName } from '../database/database-protocol.ts';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import { shardName, shardOfMachine } from '../machine/shard-names.ts';
import {
	type Action,
	dueMsOf,
	type HandlerRun,
	hasEffect,
	isCompensation,
	isWritingRequest,
	mayHaveEffect,
	type RecordedTransaction,
} from '../recording/records.ts';
import { block, pairs } from '../scenario/nemesis.ts';
import type { CallLog } from './script/call-log.ts';

interface AimedFaultsParts {
	readonly kernel: Kernel;
	readonly machines: FleetOfMachines;
	readonly instancesOf: (service: string) => readonly string[];
	readonly log: CallLog;
	/** Whether the workload replays calls. */
	readonly isReplay: boolean;
	/** See `SimulateOptions.focus`. */
	readonly focus: string | undefined;
}

interface JobAim {
	readonly fault: 'process.crash' | 'database.crash';
	/** Whether it strikes before or after the handler. */
	readonly moment: 'start' | 'end';
}

/** By focus. Most jobs take only milliseconds, which faults at random times miss. */
const JOB_AIMS: Readonly<Record<string, JobAim>> = {
	'job.taken-over': { fault: 'process.crash', moment: 'start' },
	'job.retried': { fault: 'database.crash', moment: 'start' },
	'job.outcome-unsaved': { fault: 'database.crash', moment: 'end' },
};

/** At each occasion. The crash is tried first. */
const PROBABILITIES = {
	'process.crash': 0.2,
	'network.partition': 0.6,
	'clock.jump': 0.25,
} as const;
/** At each commit of `s.tx`, until one has been struck. It is low, so that later steps get their turn. */
const STEP_PROBABILITY = 0.08;
/** At each response of another server. Few handlers send requests, so there are few occasions. */
const REQUEST_PROBABILITY = 0.5;
/** At each request of a job that may change something. */
const RESET_PROBABILITY = 0.5;
/** Recovery takes seconds of virtual time. */
const STRIKES_MAX = 3;
const SKEW_MS = 60_000;
const RESTART_AFTER_MS = 100;
/** Longer than the immediate retries of a transaction, which would hide it from the job. */
const OUTAGE_MS = 2_000;
/** Half of the default `forMs`, so that a run whose job never starts still has faults. */
const JOB_WAIT_MS = 15_000;
/** Longer than the default timeout of a call. */
const PARTITION_MS = 12_000;

/**
 * Strikes a caller at the worst moment: when a command that it has called has committed, and it does not know yet. Faults at
 * random times rarely hit these few milliseconds. They obey the selection of faults, and shrink like all others.
 */
export class AimedFaults {
	readonly #parts: AimedFaultsParts;
	/** The occasions so far, by caller and operation. */
	readonly #counts = new Map<string, number>();
	/** Each operation is struck once, so that the first steps of a saga leave strikes for its last ones. */
	readonly #struck = new Set<string>();
	/** Each job and step loses one request in each way. Its retry is cheap, so it counts for no other strike. */
	readonly #reset = new Set<string>();
	#hasStruckStep = false;
	#hasWaitedForJob = false;
	/** Absent once it has struck. */
	#jobAim: JobAim | undefined;

	constructor(parts: AimedFaultsParts) {
		this.#parts = parts;
		this.#jobAim = JOB_AIMS[parts.focus ?? ''];
	}

	/**
	 * Sets clocks back before the first call. A jump at a random time rarely falls between two steps of one piece of work,
	 * and `clock.offset` is decided before the scenario says that it runs a workload.
	 */
	skewClocks(): void {
		const { kernel, machines } = this.#parts;
		for (const machine of machines.instances) {
			const text = (): string => `the wall clock of ${machine} jumps by ${-SKEW_MS} ms`;
			const probability = PROBABILITIES['clock.jump'];
			if (kernel.faults.strikesAimed('clock.jump', faultScope(machine), 0, probability, text))
				machines.jumpClock(machine, -SKEW_MS);
		}
	}

	/** Takes a handler that begins or ends. With one of `JOB_AIMS` as the focus, strikes the first job. */
	reached(moment: JobAim['moment'], run: HandlerRun): void {
		if (this.#jobAim?.moment !== moment || run.cause?.kind !== 'enqueue') return;
		const { kernel, machines } = this.#parts;
		const { fault } = this.#jobAim;
		kernel.faults.suspend(0);
		if (fault === 'process.crash') {
			if (this.#strikesJob(run, fault, `the process on ${run.machine} ends`))
				this.#crash(run.machine);
			return;
		}
		// The outcome belongs to the service that has enqueued the job.
		const { service, machine, transactions } = moment === 'end' ? run.cause.run : run;
		const database = databaseMachineName(
			shardName(transactions[0]?.database ?? service, shardOfMachine(machine)),
		);
		if (!machines.databases.includes(database) || !machines.running(database)) return;
		if (!this.#strikesJob(run, fault, `the database machine ${database} stops`)) return;
		this.#strike(OUTAGE_MS, () => {
			machines.crash(database, 'power-loss');
			return () => machines.restart(database);
		});
		// A crash during the outage would turn this into a takeover.
		kernel.faults.suspend(2 * OUTAGE_MS);
	}

	/** Faults slow the calls down, so that a delayed job would only become due after `forMs`. */
	#waitForJob({ actions, database }: RecordedTransaction): void {
		const { kernel, machines } = this.#parts;
		const fault = this.#jobAim?.fault;
		if (fault === undefined || this.#hasWaitedForJob || !kernel.faults.isSelected(fault)) return;
		if (!actions.some(({ kind }) => kind === 'enqueue')) return;
		if (fault === 'database.crash' && !machines.databases.includes(databaseMachineName(database)))
			return;
		this.#hasWaitedForJob = true;
		kernel.faults.suspend(JOB_WAIT_MS);
	}

	#strikesJob(job: HandlerRun, fault: JobAim['fault'], what: string): boolean {
		const place = placeOf(`during ${job.name}`);
		const text = (): string => `${what} during the job ${job.name}`;
		const { count, call } = this.#occasion(place, job);
		const { faults } = this.#parts.kernel;
		const strikes = faults.strikesAimed(fault, faultScope(place), count, 1, text, call);
		if (strikes) this.#jobAim = undefined;
		return strikes;
	}

	committed(transaction: RecordedTransaction): void {
		const { run } = transaction;
		this.#waitForJob(transaction);
		if (run !== undefined) this.#endSkewOfLoop(run);
		if (run?.kind === 'step') this.#afterStep(run);
		else if (run?.cause?.kind === 'call' && hasEffect(transaction))
			this.#afterCall(run, run.cause.run.machine);
	}

	/**
	 * A job that finds itself early may enqueue itself again for the same time. On a machine whose clock is behind, it does so
	 * in a loop until that clock gets there. That is harmless, but would take minutes to simulate.
	 */
	#endSkewOfLoop({ address, machine, cause, actions }: HandlerRun): void {
		const dueMs = cause && dueMsOf(cause);
		if (dueMs === undefined) return;
		if (!actions.some((one) => one.target === address && dueMsOf(one) === dueMs)) return;
		const { machines } = this.#parts;
		const nowMs = machines.machine(machine).process?.wallMs() ?? dueMs;
		if (nowMs < dueMs) machines.jumpClock(machine, dueMs - nowMs);
	}

	/** Makes a saga resume from its journal, without the variables of its process. */
	#afterStep(run: HandlerRun): void {
		if (this.#hasStruckStep) return;
		const { name, machine } = run;
		const place = placeOf(`after ${name}`);
		const text = (): string => `the process on ${machine} ends after the commit of ${name}`;
		const { faults } = this.#parts.kernel;
		const { count, call } = this.#occasion(place, run);
		this.#hasStruckStep = faults.strikesAimed(
			'process.crash',
			faultScope(place),
			count,
			STEP_PROBABILITY,
			text,
			call,
		);
		if (this.#hasStruckStep) this.#crash(machine);
	}

	/** Decides whether a connection breaks at once for a request of background work. Returns the result of `fetch` if so. */
	failureOf({ run, target }: Action): Promise<Response> | undefined {
		if (!isRetriedInBackground(run) || !isWritingRequest(target)) return undefined;
		const own = `the connection of ${run.machine} breaks before ${target} arrives`;
		if (this.#resets(`at a request of ${run.name}`, run, own)) {
			const cause = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
			return Promise.reject(new TypeError('fetch failed', { cause }));
		}
		const ofProxy = `a proxy responds to ${run.machine} with 503, because it has lost its connection for ${target}`;
		if (!this.#resets(`behind a proxy for ${run.name}`, run, ofProxy)) return undefined;
		return Promise.resolve(new Response('Service Unavailable', { status: 503 }));
	}

	#resets(where: string, run: HandlerRun, text: string): boolean {
		const place = placeOf(where);
		if (this.#reset.has(place)) return false;
		const { count, call } = this.#occasion(place, run);
		const { faults } = this.#parts.kernel;
		const scope = faultScope(place);
		const strikes = faults.strikesAimed(
			'network.reset',
			scope,
			count,
			RESET_PROBABILITY,
			() => text,
			call,
		);
		if (strikes) this.#reset.add(place);
		return strikes;
	}

	/** Makes a handler send a request again that another server has already handled. */
	responded({ run, target }: Action): void {
		const place = placeOf(`after a request of ${run.name}`);
		if (!mayHaveEffect(target) || this.#struck.has(place) || this.#struck.size >= STRIKES_MAX)
			return;
		const { count, call } = this.#occasion(place, run);
		const text = (): string => `the process on ${run.machine} ends after the response to ${target}`;
		const { faults } = this.#parts.kernel;
		if (
			!faults.strikesAimed(
				'process.crash',
				faultScope(place),
				count,
				REQUEST_PROBABILITY,
				text,
				call,
			)
		)
			return;
		this.#struck.add(place);
		this.#crash(run.machine);
	}

	/** @param machine That of the caller. */
	#afterCall(run: HandlerRun, machine: string): void {
		const place = `after ${run.address}`;
		if (this.#struck.has(place) || this.#struck.size >= STRIKES_MAX) return;
		const { count, call } = this.#occasion(place, run);
		const { kernel } = this.#parts;
		const when = `while it waits for ${run.address}, which has committed`;
		const strikes = (fault: 'process.crash' | 'network.partition', text: string): boolean =>
			kernel.faults.strikesAimed(
				fault,
				faultScope(place),
				count,
				PROBABILITIES[fault],
				() => `${text} ${when}`,
				call,
			);
		if (strikes('process.crash', `the process on ${machine} ends`)) {
			this.#struck.add(place);
			this.#crash(machine);
		} else if (
			machine !== run.machine &&
			strikes('network.partition', `${machine} loses touch with ${run.service}`)
		) {
			this.#struck.add(place);
			this.#strike(PARTITION_MS, () => this.#cut(machine, run));
		}
	}

	/** Counts an occasion, and returns its number. A replay takes that of the call, which stays when other calls are removed. */
	#occasion(place: string, run: HandlerRun) {
		const [call] = this.#parts.log.callsBehind(run);
		const count = this.#counts.get(place) ?? 0;
		this.#counts.set(place, count + 1);
		return { count: this.#parts.isReplay ? (call ?? count) : count, call };
	}

	#crash(machine: string): void {
		const { machines } = this.#parts;
		this.#strike(RESTART_AFTER_MS, () => {
			machines.crash(machine, 'crash');
			return () => machines.restart(machine);
		});
	}

	#cut(caller: string, { service }: HandlerRun): () => void {
		const { machines, instancesOf } = this.#parts;
		const callees = instancesOf(service).filter((one) => one !== caller);
		return block(machines, [...pairs([caller], callees), ...pairs(callees, [caller])]);
	}

	/** @param begin Returns the function that ends the fault. */
	#strike(forMs: number, begin: () => () => void): void {
		const { kernel } = this.#parts;
		kernel.after(0, undefined, 'nemesis', 'aimed', () => {
			kernel.after(forMs, undefined, 'nemesis', 'aimed ends', begin());
		});
	}
}

/** The id of a fault must survive a shell. */
function placeOf(text: string): string {
	return text.replaceAll(/[^\w@/ -]/g, '');
}

/** Whether a run is a job, a step of a saga, its compensation, or a command that they have called. A step with its own policy may have no attempt to spare. */
function isRetriedInBackground(run: HandlerRun): boolean {
	const { kind, cause } = run;
	if (kind === 'command' && cause === undefined) return isCompensation(run);
	if (kind === 'step') return cause?.hasRetryPolicy !== true;
	if (cause?.kind === 'call') return cause.run.kind === 'step' && isRetriedInBackground(cause.run);
	return cause?.kind === 'enqueue';
}
