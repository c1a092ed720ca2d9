import {
	type App,
	app,
	type Call,
	contract,
	type Environment,
	type Saga,
	type Schema,
	service,
	type Transaction,
} from 'flotilla';
import { z } from 'zod';

const Entry = z.object({ text: z.string(), atMs: z.number().optional() });
const Task = z.object({ code: z.string(), n: z.int().optional() });

/** Keeps a list of texts. It stands for any service with an effect. */
export const Ledger = contract('ledger', {
	version: 1,
	queries: { texts: { output: z.array(z.string()) } },
	commands: { add: { input: Entry }, forward: { input: Entry } },
});

const flow = {
	input: Task,
	output: z.json(),
	errors: { declined: Task },
	timeoutMs: 60_000,
} as const;

/** `run` and `other` are sagas, and `act` and `observe` run the function that the test has given last. */
export const Flows = contract('flows', {
	version: 1,
	queries: { observe: { timeoutMs: 60_000 } },
	commands: { run: flow, other: flow, act: {} },
});

/** With this time, `forward` fails after it has called `add`. */
export const firstAttemptMs = 1_800_000_000_000;

const needs = { ledger: Ledger };

export type FlowsEnvironment = Environment<typeof Flows, typeof needs>;
export type FlowsTransaction = Transaction<typeof Flows, typeof needs>;

/** The code of a saga. */
export type Code = (
	s: Saga<typeof Flows, typeof needs>,
	parts: Pick<FlowsEnvironment, 'call'> &
		Pick<Call<typeof Flows.definition.commands.run>, 'errors' | 'commandId'> & {
			readonly n: number;
		},
) => Promise<unknown>;

interface Caller {
	act(): Promise<unknown>;
	observe(): Promise<unknown>;
}

/** A version of an app whose sagas a test writes. */
export class FlowsApp {
	readonly app: App;
	#act: (t: FlowsTransaction) => Promise<void> = async () => {};
	#observe: (environment: FlowsEnvironment) => Promise<void> = async () => {};

	/** @param codes By the `code` of the input. @param changes Replace options of the command `run`. */
	constructor(
		codes: Readonly<Record<string, Code>>,
		changes: { readonly input?: Schema; readonly from?: (old: object) => object } = {},
	) {
		const { queries, commands } = Flows.definition;
		const run = { ...flow, ...changes } as typeof flow;
		const Changed = contract('flows', { version: 1, queries, commands: { ...commands, run } });
		const flows = service(Changed, { needs, migrations: [] }, (environment) => {
			const { saga, call, tx } = environment;
			const handler = (
				{ code, n = 0 }: z.infer<typeof Task>,
				{ errors, commandId }: Call<typeof flow>,
			) =>
				saga(
					async (s) => ((await codes[code]?.(s, { call, errors, commandId, n })) ?? null) as null,
				);
			return {
				queries: { observe: () => this.#observe(environment) },
				commands: { run: handler, other: handler, act: () => tx((t) => this.#act(t)) },
			};
		});
		this.app = app('flows', [flows, ledger]);
	}

	/** Runs `work` in a transaction of the service. */
	async transact<T>(client: Caller, work: (t: FlowsTransaction) => Promise<T>): Promise<T> {
		let result: T | undefined;
		this.#act = async (t) => {
			result = await work(t);
		};
		await client.act();
		return result as T;
	}

	/** Runs `work` in a query of the service. Resolves with its result, or with its error as `{ code }`. */
	async observe<T>(
		client: Caller,
		work: (environment: FlowsEnvironment) => Promise<T>,
	): Promise<T | { code: string }> {
		let result: T | { code: string } | undefined;
		this.#observe = async (environment) => {
			result = await work(environment).catch(({ code }) => ({ code }));
		};
		await client.observe();
		return result as T;
	}
}

const table = {
	name: '0001-entries',
	sql: 'create table entries (number bigint primary key, text text not null)',
};

const ledger = service(Ledger, { needs, migrations: [table] }, ({ read, tx, call }) => ({
	queries: {
		texts: async () => {
			const rows = await read((t) => t.all(Entry)`select text from entries order by number`);
			return rows.map(({ text }) => text);
		},
	},
	commands: {
		add: ({ text }) =>
			tx(async (t) => {
				await t.run`insert into entries select coalesce(max(number), 0) + 1, ${text} from entries`;
			}),
		forward: async (entry) => {
			await call.ledger.add(entry);
			if (entry.atMs === firstAttemptMs) throw new Error('It fails after its call.');
		},
	},
}));
