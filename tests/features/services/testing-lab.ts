import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import {
	app,
	type Call,
	type Client,
	contract,
	type Environment,
	type ServiceOptions,
	service,
	stream,
} from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { type FeatureParts, feature } from 'flotilla/feature';
import { locks } from 'flotilla/locks';
import { type Fleet, type Limits, type RunOptions, run, staticRegistry } from 'flotilla/run';
import { sessions } from 'flotilla/sessions';
import { z } from 'zod';
import { ManualClock } from '../../../packages/flotilla/src/call/testing-manual-clock.ts';

const Work = z.object({ id: z.int(), padding: z.string().optional() });
const Note = z.object({ key: z.string(), text: z.string() });

/** Each operation runs the function of the test that `id` names. */
export const Lab = contract('lab', {
	version: 1,
	queries: {
		query: { input: Work, http: 'GET /query', auth: 'public' },
		watch: { output: stream(z.int()) },
	},
	commands: {
		command: { input: Work, timeoutMs: 3_600_000, errors: { declined: z.object({}) } },
		untimed: { input: Work },
	},
	events: { noted: { data: Note, key: 'key' } },
});

const needs = { lab: Lab };
const uses = [locks, sessions] as const;
type LabOptions = Pick<
	ServiceOptions<typeof needs>,
	'aggregates' | 'projections' | 'eventRetentionMs'
>;
type LabEnvironment = Environment<typeof Lab, typeof needs, (typeof uses)[number]>;
type Handler = (
	environment: LabEnvironment,
	call: Call<(typeof Lab)['definition']['commands']['command']>,
) => unknown;

export const never = new Promise<never>(() => {});

/** Runs a service with the limits under test, in virtual time. */
export class Bench implements AsyncDisposable {
	readonly clock = new ManualClock();
	fleet!: Fleet;
	parts!: FeatureParts;
	/** The processes that `startCaller` has started for it to call. */
	readonly servers: FeatureParts[] = [];
	/** The subscriber of `noted`. */
	onNoted: () => unknown = () => {};
	readonly #limits: Partial<Limits>;
	readonly #handlers: Handler[] = [];
	readonly #opened = new AsyncDisposableStack();
	#dataDir: string | undefined;

	constructor(limits: Partial<Limits>) {
		this.#limits = limits;
	}

	get client(): Client<typeof Lab> {
		return this.fleet.client(Lab);
	}

	/** Starts the process under test, or restarts it on the same data. */
	async start(own: LabOptions = {}, options: Partial<RunOptions> = {}): Promise<void> {
		await this.fleet?.close();
		this.#dataDir ??= await this.#directory();
		this.fleet = await this.#run(own, { dataDir: this.#dataDir, limits: this.#limits, ...options });
	}

	/** Starts processes with default limits that run the service, and the process under test as their caller. */
	async startCaller(servers: number): Promise<void> {
		const token = 'the token of this test';
		const listen = { host: '127.0.0.1', port: 0 };
		const lab = [];
		for (let count = 0; count < servers; count++) {
			const transport = { token, listen, registry: staticRegistry({}) };
			const { address } = await this.#run({}, { dataDir: await this.#directory(), transport });
			this.servers.push(this.parts);
			if (address !== undefined) lab.push(address);
		}
		await this.start(
			{},
			{
				dataDir: await this.#directory(),
				serve: [],
				transport: { token, registry: staticRegistry({ lab }) },
			},
		);
		await Promise.all(this.parts.peers.instances?.all('lab', true) ?? []);
	}

	/** The input with which an operation runs `handler`. */
	input(handler: Handler): { id: number } {
		return { id: this.#handlers.push(handler) - 1 };
	}

	/** Runs `handler` in a command, and settles like `handler` itself. */
	async inCommand<T>(handler: (environment: LabEnvironment) => Promise<T>): Promise<T> {
		let result: Promise<T> | undefined;
		const input = this.input((environment) => {
			result = handler(environment);
			return result.then(() => {});
		});
		await this.client.command(input).catch(() => {});
		return result ?? assert.fail('the handler did not run');
	}

	/** Counts the rows of a table, which may have a `where`. */
	async count(from: string): Promise<number> {
		const statement = { strings: [`select count(*) as count from ${from}`], values: [] };
		const result = await this.parts.units
			.get('lab')
			?.database.snapshot((session) => session.query(statement));
		return Number(result?.rows[0]?.count);
	}

	/** Advances the clock in steps until a condition holds, and returns the time that passed. */
	async until(condition: () => boolean | Promise<boolean>, stepMs = 0): Promise<number> {
		const startMs = this.clock.monotonicMs();
		const giveUp = AbortSignal.timeout(30_000);
		while (!(await condition())) {
			assert.ok(!giveUp.aborted, 'the condition never held');
			this.clock.advance(stepMs);
			await setImmediate();
		}
		return this.clock.monotonicMs() - startMs;
	}

	/** The time until a promise settles. */
	timeOf(promise: Promise<unknown>, stepMs: number): Promise<number> {
		let isSettled = false;
		void Promise.allSettled([promise]).then(() => {
			isSettled = true;
		});
		return this.until(() => isSettled, stepMs);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.#opened.disposeAsync();
	}

	async #directory(): Promise<string> {
		return this.#opened.use(await mkdtempDisposable(join(tmpdir(), 'limits-'))).path;
	}

	async #run(own: LabOptions, options: RunOptions): Promise<Fleet> {
		const lab = service(Lab, { needs, uses, migrations: [], ...own }, (environment) => ({
			queries: {
				query: async ({ id }, call) =>
					void (await this.#handlers[id]?.(environment, call as never)),
				async *watch() {
					yield* [1, 2];
				},
			},
			commands: {
				command: async ({ id }, call) => void (await this.#handlers[id]?.(environment, call)),
				untimed: async ({ id }, call) =>
					void (await this.#handlers[id]?.(environment, call as never)),
			},
			on: { lab: { noted: async () => void (await this.onNoted()) } },
			elect: { leader: () => {} },
		}));
		const spy = feature({
			name: 'spy',
			create: (parts) => {
				this.parts = parts;
				return {};
			},
		});
		const logs = { write: () => {}, flush: async () => {} };
		const host = { ...nodeHost(), clock: this.clock, logs };
		const fleet = await run(app('limits', [lab], { features: [spy] }), { host, ...options });
		// Handlers that never end hold the process until its drain times out.
		this.#opened.defer(async () => void (await this.timeOf(fleet.close(), 10)));
		return fleet;
	}
}
