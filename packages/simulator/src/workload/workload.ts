import { STALE_MIN_MS } from '../checks/stale-caches.ts';
import type { RecordedTransaction } from '../recording/records.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { AimedRaces } from './aimed-races.ts';
import type { Backlog, Timer } from './backlog.ts';
import { BusyLoops } from './busy-loops.ts';
import { Callers, type PlannedCall } from './callers.ts';
import { Choices } from './choices.ts';
import { drain } from './drain.ts';
import { earlierQueries } from './earlier-queries.ts';
import { Planner } from './planner.ts';
import { registersUsers } from './principals.ts';
import { checkRebuilds } from './rebuilds.ts';
import { unrequestedChanges } from './state-changes.ts';
import { StatementLoops } from './statement-loops.ts';
import { shortNameOf, type Target, targetsOf } from './targets.ts';
import { Traffic } from './traffic.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** Time passes between two rounds of calls. */
const ROUNDS = 3;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** How often the end of a run skips to the last timer. A saga may sleep in a loop. */
const LAST_SKIPS = 4;
/** Some runs continue, for the reminders of a month or the instalments of three years. Work that never ends makes that slow. */
const LAST_SKIPS_MAX = 40;
/** An exponential backoff would otherwise lead them centuries ahead. */
const PATIENCE_MS = 4 * 365 * DAY_MS;
const PATIENT_SHARE = 0.25;
const WAITING_HINT = 'its saga has begun, and has kept waiting for a signal or a timer';

/** Implements `world.runWorkload`: rounds of concurrent calls with time in between, and then the checks. */
export class Workload {
	readonly #host: WorkloadWorld;
	readonly #choices: Choices;
	readonly #targets: readonly Target[];
	readonly #callers: Callers;
	readonly #planner: Planner;
	readonly #traffic: Traffic;
	readonly #races: AimedRaces;
	readonly #calls: number;
	/** The addresses of the sagas that have waited at the end of some drain. */
	readonly #waiting = new Set<string>();
	/** Those of the last drain, by command. */
	#timers: ReadonlyMap<string, readonly Timer[]> = new Map();

	/** @throws {TypeError} An option is invalid. */
	constructor(host: WorkloadWorld, options: WorkloadOptions) {
		const { world, app } = host;
		const choices = new Choices(world.random);
		this.#host = host;
		this.#choices = choices;
		this.#targets = targetsOf(app, options);
		this.#callers = new Callers(host);
		const planner = new Planner(host, choices, this.#targets, options);
		this.#traffic = new Traffic({ world, choices, planner, callers: this.#callers });
		this.#planner = planner;
		this.#races = new AimedRaces({ planner, traffic: this.#traffic, recording: host.recording });
		const commands = this.#targets.filter(({ operation }) => operation.kind === 'command');
		this.#calls = options.calls ?? Math.min(240, Math.max(90, 30 * commands.length));
	}

	async run(): Promise<void> {
		const { world, recording } = this.#host;
		recording.onRead = (run, snapshot) => this.#races.read(run, snapshot);
		const busyLoops = new BusyLoops(this.#host);
		recording.onRun = (run) => busyLoops.began(run);
		const statementLoops = new StatementLoops(this.#host);
		recording.onResult = (statement) => statementLoops.returned(statement);
		await this.#explore();
		for (let round = 1; round <= ROUNDS; round++) {
			await this.#races.during(() => this.#traffic.run(Math.ceil(this.#calls / ROUNDS)));
			this.#host.progressed();
			if (round < ROUNDS) this.#passTime(await this.#drain());
		}
		await this.#revisitCaches();
		await this.#runOutTimers();
		world.faults.heal();
		this.#callers.checkEffects();
		if (await this.#callers.checkTimeouts()) await this.#drain();
		await checkRebuilds(this.#host, () => this.#drain());
		this.#hintAtOthers();
	}

	committed(transaction: RecordedTransaction): void {
		this.#planner.changed(unrequestedChanges(transaction));
		this.#races.committed(transaction);
	}

	/** Registers users, and reads the data with which the app starts. */
	async #explore(): Promise<void> {
		const registering = this.#targets.filter(({ operation }) => registersUsers(operation));
		const queries = this.#targets.filter(
			({ operation }) => operation.kind === 'query' && !operation.streaming,
		);
		await this.#traffic.callEach([...registering, ...registering, ...registering]);
		await this.#traffic.callEach(queries);
	}

	/** Often skips to just before a timer, so that the next calls race with it. */
	#passTime({ timers, schedulesMs }: Backlog): void {
		const choices = this.#choices;
		const timesMs = [...timers.slice(0, 8).map(({ atMs }) => atMs), ...schedulesMs];
		const untilTimerMs =
			timesMs.length === 0 ? 0 : choices.pick(timesMs) - Date.now() - choices.below(500);
		const ms = choices.weighted([
			[untilTimerMs, 6],
			[0, 1],
			[HOUR_MS, 1],
			[DAY_MS, 1],
			[8 * DAY_MS, 0.5],
		]);
		this.#host.world.skipTime(Math.max(0, Math.round(ms)));
		if (ms >= HOUR_MS) this.#planner.timePassed();
	}

	/** Repeats one call of each query to see whether it has a cache. If so, repeats its others on the next day. */
	async #revisitCaches(): Promise<void> {
		const { world, recording } = this.#host;
		const queries = () => earlierQueries(recording, this.#targets);
		// Concurrent calls spread over the instances.
		const sendTwice = (call: PlannedCall) =>
			Promise.all([call, call].map((one) => this.#callers.send(one, false)));
		await Promise.all(queries().flatMap(({ calls }) => calls.slice(0, 1).map(sendTwice)));
		const cached = queries().filter(({ isCached }) => isCached);
		if (cached.length > 0) world.skipTime(STALE_MIN_MS);
		for (const call of cached.flatMap(({ calls }) => calls)) await sendTwice(call);
	}

	/** Skips to the last timer until none is left. */
	async #runOutTimers(): Promise<void> {
		const untilMs = Date.now() + PATIENCE_MS;
		let { timers, schedulesMs } = await this.#drain();
		for (let skips = 0; skips < LAST_SKIPS_MAX; skips++) {
			// A schedule usually looks for data that has expired.
			const leastMs = skips === 0 && schedulesMs.length > 0 ? 40 * DAY_MS : 0;
			const ms = Math.max(leastMs, (timers.at(-1)?.atMs ?? 0) - Date.now());
			if (ms <= 0 || (skips >= LAST_SKIPS && Date.now() + ms > untilMs)) return;
			if (skips === LAST_SKIPS && !this.#isPatientWith(timers)) return;
			this.#host.world.skipTime(ms);
			({ timers, schedulesMs } = await (skips === 0 ? this.#drainWithRaces() : this.#drain()));
		}
	}

	/** Some work of a command has ended if it has fewer timers than after the last drain. */
	#countEndedTimers({ timers }: Backlog): void {
		const left = Map.groupBy(timers, ({ command }) => command);
		for (const [command, { length }] of this.#timers)
			this.#host.timersEnded(command, Math.max(0, length - (left.get(command)?.length ?? 0)));
		this.#timers = left;
	}

	#isPatientWith(timers: readonly Timer[]): boolean {
		const isFocused = timers.some(({ command }) => command === this.#host.focus?.split(':')[0]);
		return isFocused || this.#choices.chance(PATIENT_SHARE);
	}

	async #drainWithRaces(): Promise<Backlog> {
		const draining = this.#drain();
		return (await this.#races.during(() => draining)) ? this.#drain() : draining;
	}

	async #drain(): Promise<Backlog> {
		const backlog = await drain(this.#host);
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
					`without \`auth\` it counts as internal, and no handler got it to succeed. To call it directly: ${option}`,
				);
			}
		}
	}
}
