import type { HandlerRun, RecordedStatement, RecordedTransaction } from '../recording/records.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { AimedRaces } from './aimed-races.ts';
import type { Backlog } from './draining/backlog.ts';
import { Planner } from './planner.ts';
import { registersUsers } from './principals.ts';
import { Restarts } from './restarts.ts';
import { callsWithoutTenant } from './tenant-probes.ts';
import { Traffic } from './traffic.ts';
import { READ_DELAY_MS, type Users, type UsersParts } from './users.ts';

/** Time passes between two rounds of calls. */
const ROUNDS = 3;
/** A call about an entity mostly takes its id, but not always. */
const QUERY_ATTEMPTS = 3;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Generates rounds of concurrent calls, with time in between. */
export class GeneratedUsers implements Users {
	readonly #parts: UsersParts;
	readonly #planner: Planner;
	readonly #traffic: Traffic;
	readonly #races: AimedRaces;
	readonly #restarts: Restarts;
	readonly #calls: number;

	constructor(parts: UsersParts, options: WorkloadOptions) {
		const { host, choices, targets, callers, log } = parts;
		const planner = new Planner(parts, options);
		this.#parts = parts;
		this.#planner = planner;
		this.#traffic = new Traffic({ world: host.world, choices, planner, callers, log });
		this.#races = new AimedRaces({ planner, traffic: this.#traffic, recording: host.recording });
		this.#restarts = new Restarts({ world: host.world, planner, traffic: this.#traffic });
		const commands = targets.filter(({ operation }) => operation.kind === 'command');
		this.#calls = options.calls ?? usualCallsFor(commands.length);
	}

	async run(): Promise<void> {
		const { host, drain } = this.#parts;
		await this.#explore();
		for (let round = 1; round <= ROUNDS; round++) {
			await this.#races.during(() => this.#traffic.run(Math.ceil(this.#calls / ROUNDS)));
			host.progressed();
			if (round < ROUNDS) this.#passTime(await drain());
		}
		await this.#callOverdueQueries();
		await this.#probeTenants();
	}

	raceWith(work: Promise<unknown>): Promise<boolean> {
		return this.#races.during(() => work);
	}

	read(run: HandlerRun, transaction: RecordedTransaction): number {
		return this.#races.race(run, transaction) ? READ_DELAY_MS : 0;
	}

	returned(statement: RecordedStatement): void {
		this.#planner.returned(statement);
	}

	committed(transaction: RecordedTransaction): void {
		this.#planner.committed(transaction);
		this.#restarts.committed(transaction);
	}

	/** Registers users, and reads the data with which the app starts. */
	async #explore(): Promise<void> {
		const registering = this.#parts.targets.filter(({ operation }) => registersUsers(operation));
		const queries = this.#parts.targets.filter(
			({ operation }) => operation.kind === 'query' && !operation.streaming,
		);
		await this.#traffic.callEach([...registering, ...registering, ...registering]);
		await this.#traffic.callEach(queries);
		for (const plan of this.#planner.aboutStoredRows()) await this.#traffic.sendAll([plan]);
	}

	/** Users prefer commands, so in a large app few queries meet an id that exists. */
	async #callOverdueQueries(): Promise<void> {
		for (let attempt = 0; attempt < QUERY_ATTEMPTS; attempt++) {
			const plans = this.#planner.overdueQueries();
			if (plans.length === 0) return;
			await this.#traffic.sendAll(plans);
		}
	}

	async #probeTenants(): Promise<void> {
		const { host, targets, log } = this.#parts;
		const probes = callsWithoutTenant(host.recording, targets).flatMap(
			(call) => this.#planner.fromOtherTenant(call) ?? [],
		);
		await Promise.all(probes.map((call) => log.send(call, {})));
	}

	/** Often skips to just before a timer, so that the next calls race with it. */
	#passTime({ timers, schedules }: Backlog): void {
		const { host, choices } = this.#parts;
		const timesMs = [...timers.slice(0, 8), ...schedules].map(({ atMs }) => atMs);
		const untilTimerMs =
			timesMs.length === 0 ? 0 : choices.pick(timesMs) - Date.now() - choices.below(500);
		const ms = choices.weighted([
			[untilTimerMs, 6],
			[0, 1],
			[HOUR_MS, 1],
			[DAY_MS, 1],
			[8 * DAY_MS, 0.5],
		]);
		host.world.skipTime(Math.max(0, Math.round(ms)));
		if (ms >= HOUR_MS) this.#planner.timePassed();
	}
}

/** With less than a few calls for each command, a run does not get to those that need several others first. */
export function usualCallsFor(commands: number): number {
	const forSmallApp = Math.min(240, Math.max(90, 30 * commands));
	return Math.max(forSmallApp, Math.min(1_200, 4 * commands));
}
