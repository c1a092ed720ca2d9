import assert from 'node:assert/strict';
import {
	app,
	type Cryptography,
	contract,
	isFlotillaError,
	type Migration,
	type Reader,
	type Service,
	service,
	stream,
	type Writer,
} from 'flotilla';
import { type Databases, type LogSink, nodeHost } from 'flotilla/engine';
import { type CallOrigin, type Fleet, run } from 'flotilla/run';
import { z } from 'zod';
import { FaultyDatabases } from './faulty-databases.ts';

const Id = z.object({ id: z.string() });
const ResultSchema = z.object({ id: z.string(), run: z.int() });
const Ids = z.object({ ids: z.array(z.string()) });
const Act = z.object({ id: z.string(), note: z.string().optional() });

/** The service under test: a test supplies the handler of `act`. */
const Tested = contract('tested', {
	version: 1,
	queries: {
		ids: { output: Ids },
		look: { input: Act, output: ResultSchema },
	},
	commands: {
		act: { input: Act, output: ResultSchema, errors: { rejected: Id } },
		actAlike: { input: Act, output: ResultSchema, errors: { rejected: Id } },
		actFreely: { input: Act, output: ResultSchema, errors: { rejected: Id }, idempotent: true },
	},
	// One key for all events, so the last one arrives last.
	events: { acted: { data: Id.extend({ order: z.string() }), key: 'order' } },
});

/** A service that records the events of the service under test, in the order of delivery. */
const Subscriber = contract('subscriber', {
	version: 1,
	queries: { watch: { output: stream(Ids) } },
	events: { noted: { data: z.object({ key: z.string() }), key: 'key' } },
});

export interface ActInput {
	readonly id: string;
	readonly note?: string | undefined;
}

export interface ActResult {
	readonly id: string;
	readonly run: number;
}

export interface ActCall {
	readonly errors: { rejected(data: { readonly id: string }): Error };
}

/** The part of the environment that handlers of tests use. */
export interface TestEnvironment {
	tx<T>(work: (t: TestTransaction) => Promise<T> | T): Promise<T>;
	read<T>(work: (t: Reader) => Promise<T> | T): Promise<T>;
	live<T>(key: string, work: (t: Reader) => Promise<T> | T): AsyncIterable<T>;
	readonly call: { readonly subscriber: { watch(): AsyncIterable<unknown> } };
	readonly crypto: Cryptography;
}

export interface TestTransaction extends Writer {
	readonly emit: { acted(data: { readonly id: string; readonly order: string }): void };
}

export type Handler = (
	input: ActInput,
	call: ActCall,
	environment: TestEnvironment,
) => Promise<unknown>;

const migrations: readonly Migration[] = [
	{ name: '0001-acts', sql: 'create table acts (id text primary key, note text)' },
];

const subscriber: Service = service(
	Subscriber,
	{
		needs: { tested: Tested },
		migrations: [
			{
				name: '0001-delivered',
				sql: 'create table delivered (ordinal bigint primary key, id text not null)',
			},
		],
	},
	({ live }) => ({
		queries: {
			watch: () =>
				live('all', async (t) => {
					const rows = await t.all(Id)`select id from delivered order by ordinal`;
					return { ids: rows.map(({ id }) => id) };
				}),
		},
		on: {
			tested: {
				acted: async ({ id }, { t }) => {
					await t.run`
						insert into delivered (ordinal, id)
						values ((select count(*) + 1 from delivered), ${id})`;
					t.emit.noted({ key: 'all' });
				},
			},
		},
	}),
);

function notDeclared(): never {
	throw new Error('a query of the tested service declares no errors');
}

/** Makes the service under test, with `handler` as its `act`. */
function testService(handler: Handler): Service {
	return service(Tested, { needs: { subscriber: Subscriber }, migrations }, (environment) => {
		const act = (input: ActInput, call: ActCall) =>
			handler(input, call, environment) as Promise<ActResult>;
		return {
			queries: {
				ids: async () => {
					const rows = await environment.read((t) => t.all(Id)`select id from acts order by id`);
					return { ids: rows.map(({ id }) => id) };
				},
				look: (input) => act(input, { errors: { rejected: notDeclared } }),
			},
			commands: { act, actAlike: act, actFreely: act },
		};
	});
}

/** The running service under test, with its subscriber. */
export interface World {
	readonly fleet: Fleet;
	readonly faults: FaultyDatabases;
	/** The ids in the table of the service. */
	ids(): Promise<readonly string[]>;
	/** Emits a last event, and returns the events that arrive before it. */
	deliveredEvents(): Promise<readonly string[]>;
	act(input: ActInput, options?: Options): Promise<unknown>;
	/** Returns the error of a call that must fail. */
	failure(input: ActInput, options?: Options): Promise<Failure>;
}

export interface Options extends CallOrigin {
	readonly operation?: 'act' | 'actAlike' | 'actFreely' | 'look';
}

/** The parts of an error that callers act on. */
export interface Failure {
	readonly code: string;
	readonly effect: string;
	/** The code of the error that the handler threw, if it was an error of the platform. */
	readonly cause?: string;
}

/** Drops all logs, because these services fail on purpose. */
const silence: LogSink = { write: () => {}, flush: () => Promise.resolve() };

/** Runs a service whose `act` is `handler`, lets `use` test it, and closes it. */
export async function withTestService(
	{ databases, dataDir }: { readonly databases: Databases; readonly dataDir: string },
	handler: Handler,
	use: (world: World) => Promise<void>,
): Promise<void> {
	const faults = new FaultyDatabases(databases);
	const last: Handler = (input, call, environment) =>
		input.id === 'last' ? record(environment, input) : handler(input, call, environment);
	const example = app('test', [testService(last), subscriber]);
	const host = { ...nodeHost(), logs: silence };
	await using fleet = await run(example, { dataDir, databases: faults, host });
	await use(worldOf(fleet, faults));
}

function worldOf(fleet: Fleet, faults: FaultyDatabases): World {
	const client = fleet.client(Tested);
	const act = (input: ActInput, { operation = 'act', ...caller }: Options = {}) => {
		const compiled = Tested.operations.get(operation);
		assert.ok(compiled);
		return fleet.invoke(compiled, input, caller);
	};
	return {
		fleet,
		faults,
		act,
		ids: async () => (await client.ids()).ids.filter((id) => id !== 'last'),
		deliveredEvents: async () => {
			await client.act({ id: 'last' });
			for await (const { ids } of fleet.client(Subscriber).watch()) {
				if (ids.includes('last')) return ids.filter((id) => id !== 'last');
			}
			throw new Error('the stream of the subscriber ended');
		},
		failure: (input, options) => act(input, options).then(unexpected, failureFrom),
	};
}

function unexpected(result: unknown): never {
	throw new assert.AssertionError({ message: `it returned ${JSON.stringify(result)}` });
}

/** Returns the parts of an error that callers act on. */
export function failureFrom(error: unknown): Failure {
	const { code, effect, cause } = error as Failure & { cause?: unknown };
	return isFlotillaError(cause) && code === 'FLOTILLA_HANDLER_FAILED'
		? { code, effect, cause: cause.code }
		: { code, effect };
}

/** Runs the default transaction: inserts a row, emits an event and returns a response. */
export function record(
	{ tx }: TestEnvironment,
	{ id, note }: ActInput,
	run = 1,
): Promise<ActResult> {
	return tx((t) => write(t, { id, note }, run));
}

/** The statements of the default transaction. */
export async function write(
	t: TestTransaction,
	{ id, note }: ActInput,
	run = 1,
): Promise<ActResult> {
	await t.run`insert into acts (id, note) values (${id}, ${note})`;
	t.emit.acted({ id, order: 'all' });
	return { id, run };
}
