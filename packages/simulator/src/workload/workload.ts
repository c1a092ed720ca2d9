import type { HandlerRun, RecordedTransaction } from '../recording/records.ts';
import { movedDeadlines, SAME_TIME_MS } from '../recording/statements/moved-deadlines.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { Aliases } from './aliases.ts';
import { Callers } from './callers.ts';
import { Choices } from './choices.ts';
import type { Backlog, Timer } from './draining/backlog.ts';
import { BusyLoops } from './draining/busy-loops.ts';
import { drain } from './draining/drain.ts';
import { StatementLoops } from './draining/statement-loops.ts';
import { GeneratedUsers } from './generated-users.ts';
import { fireLongTimeouts } from './long-timeouts.ts';
import { checkRebuilds } from './rebuilds.ts';
import { CallLog } from './script/call-log.ts';
import { ScriptedUsers } from './script/scripted-users.ts';
import { shortNameOf, type Target, targetsOf } from './targets.ts';
import type { Users } from './users.ts';
import type { WorkloadWorld } from './workload-world.ts';

const DAY_MS = 86_400_000;
/** How often the end of a run skips to the last timer. A saga may sleep in a loop. */
const LAST_SKIPS = 4;
/** Some runs continue, for the reminders of a month or the instalments of three years. Work that never ends makes that slow. */
const LAST_SKIPS_MAX = 40;
/** An exponential backoff would otherwise lead them centuries ahead. */
const PATIENCE_MS = 4 * 365 * DAY_MS;
const EXPIRY_MS = 40 * DAY_MS;
const OLD_DEADLINES_MAX = 3;
const PATIENT_SHARE = 0.25;
const WAITING_HINT = 'its saga has begun, and has kept waiting for a signal or a timer';

/** Implements `world.runWorkload`: the calls of its users, the time until all timers have run out, and then the checks. */
export class Workload {
	readonly log: CallLog;
	readonly #host: WorkloadWorld;
	readonly #choices: Choices;
	readonly #targets: readonly Target[];
	readonly #aliases: Aliases;
	readonly #callers: Callers;
	readonly #users: Users;
	readonly #busyLoops: BusyLoops;
	/** The addresses of the sagas that have waited at the end of some drain. */
	readonly #waiting = new Set<string>();
	/** Those of the last drain, by command. */
	#timers: ReadonlyMap<string, readonly Timer[]> = new Map();

	/** @throws {TypeError} An option is invalid. */
	constructor(host: WorkloadWorld, options: WorkloadOptions) {
		const { world, app, calls } = host;
		const choices = new Choices(world.random);
		this.#host = host;
		this.#choices = choices;
		this.#targets = targetsOf(app, options);
		this.#aliases = new Aliases(this.#targets.map(({ operation }) => operation));
		this.#callers = new Callers(host);
		this.#busyLoops = new BusyLoops(host);
		this.log = new CallLog(host, this.#callers, this.#aliases);
		const parts = {
			host,
			choices,
			targets: this.#targets,
			aliases: this.#aliases,
			callers: this.#callers,
			log: this.log,
			drain: () => this.#drain(),
		};
		this.#users = calls ? new ScriptedUsers(parts, calls) : new GeneratedUsers(parts, options);
	}

	async run(): Promise<void> {
		const { world, recording } = this.#host;
		recording.onRead = (run, snapshot) => this.#users.read(run, snapshot);
		recording.onBegin = (run, kind) => this.#users.beginning?.(run, kind);
		const statementLoops = new StatementLoops(this.#host);
		recording.onResult = (statement) => {
			statementLoops.returned(statement);
			this.#aliases.returned(statement);
			this.#users.returned?.(statement);
		};
		await this.#users.run();
		await this.#visitOldDeadlines();
		await fireLongTimeouts(this.#host);
		await this.#runOutTimers();
		world.faults.heal();
		this.#callers.checkEffects();
		if (await this.#callers.checkTimeouts()) await this.#drain();
		await checkRebuilds(this.#host, () => this.#drain());
		this.#hintAtOthers();
		// In a run that has failed earlier, they have lacked only time.
		for (const command of this.#timers.keys()) this.#host.timersEnded(command, 0);
	}

	began(run: HandlerRun): void {
		this.#busyLoops.began(run);
	}

	committed(transaction: RecordedTransaction): void {
		this.#users.committed(transaction);
		const { kind, cause } = transaction.run ?? {};
		// The first step of a saga usually checks what its last one relies on. The steps between them are delay enough.
		if (kind === 'step' && cause !== undefined && cause.run.actions[0] === cause)
			this.#users.read(cause.run, transaction);
	}

	/** The job of a postponed deadline is only too early if time stops between the old one and the new one. */
	async #visitOldDeadlines(): Promise<void> {
		const { world, recording } = this.#host;
		const deadlines = movedDeadlines(recording).toSorted(
			(left, right) => left.fromMs - right.fromMs,
		);
		const ahead = () => deadlines.find(({ fromMs }) => fromMs > Date.now());
		for (let stops = 0; stops < OLD_DEADLINES_MAX && ahead() !== undefined; stops++) {
			world.skipTime(Math.ceil(Number(ahead()?.fromMs) + SAME_TIME_MS - Date.now()));
			await this.#drain();
		}
	}

	/** Skips to the last timer until none is left. */
	async #runOutTimers(): Promise<void> {
		const untilMs = Date.now() + PATIENCE_MS;
		let { timers, schedules } = await this.#drain();
		for (let skips = 0; skips < LAST_SKIPS_MAX; skips++) {
			const ms = Math.max(
				skipForSchedules(schedules, skips),
				(timers.at(-1)?.atMs ?? 0) - Date.now(),
			);
			if (ms <= 0 || (skips >= LAST_SKIPS && Date.now() + ms > untilMs)) return;
			if (skips === LAST_SKIPS && !this.#isPatientWith(timers)) return;
			this.#host.world.skipTime(ms);
			({ timers, schedules } = await (skips === 0 ? this.#drainWithRaces() : this.#drain()));
		}
	}

	/** Some work of a command has ended if it has fewer timers than after the last drain. */
	#countEndedTimers({ timers }: Backlog): void {
		const left = Map.groupBy(timers, ({ command }) => command);
		for (const [command, { length }] of this.#timers) {
			const ended = length - (left.get(command)?.length ?? 0);
			if (ended > 0) this.#host.timersEnded(command, ended);
		}
		this.#timers = left;
	}

	#isPatientWith(timers: readonly Timer[]): boolean {
		const isFocused = timers.some(({ command }) => command === this.#host.focus?.split(':')[0]);
		return isFocused || this.#choices.chance(PATIENT_SHARE);
	}

	async #drainWithRaces(): Promise<Backlog> {
		const draining = this.#drain();
		return (await this.#users.raceWith(draining)) ? this.#drain() : draining;
	}

	async #drain(): Promise<Backlog> {
		const backlog = await drain(this.#host);
		await this.#host.checkIdle();
		this.#countEndedTimers(backlog);
		for (const address of backlog.waiting) {
			this.#waiting.add(address);
			this.#host.hint(address, WAITING_HINT);
		}
		return backlog;
	}

	/** Only for a run that has reached its end. In others, these operations may have lacked nothing but time. */
	#hintAtOthers(): void {
		const called = this.#targets.map(({ operation }) => operation);
		for (const { contract } of this.#host.app.services) {
			for (const operation of contract.operations.values()) {
				if (called.includes(operation) || operation.auth !== undefined) continue;
				if (this.#waiting.has(operation.address)) continue;
				const option = `world.runWorkload({ include: ['${shortNameOf(operation)}'] })`;
				this.#host.hint(
					operation.address,
					`without \`auth\` it counts as internal, and no handler got it to succeed. If one should, a call or a compensation may be missing. To call it directly: ${option}`,
				);
			}
		}
	}
}

/**
 * A schedule usually looks for data that has expired. A weekly or monthly one also runs again, on the data that it has left.
 * The first run was late, so a shorter skip could put both into one month.
 */
function skipForSchedules(schedules: readonly Timer[], skips: number): number {
	const isRare = ({ atMs }: Timer): boolean =>
		atMs > Date.now() + DAY_MS && atMs <= Date.now() + EXPIRY_MS;
	const isWanted = skips === 0 ? schedules.length > 0 : skips === 1 && schedules.some(isRare);
	return isWanted ? EXPIRY_MS : 0;
}
