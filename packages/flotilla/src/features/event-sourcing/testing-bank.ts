import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { z } from 'zod';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { contract } from '../../contract/contract.ts';
import { TenantIds } from '../../database/migrations/tenant-ids.ts';
import type { Reader, Writer } from '../../database/session/session.ts';
import { nodeHost } from '../../node/node-host.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { type AnyAggregate, service } from '../../service/service.ts';
import type { Model } from './fold.ts';
import { streamIds } from './streams.ts';
import type { importEvent } from './transfer.ts';

const Bank = contract('bank', {
	version: 1,
	commands: { write: { errors: { stale: z.object({ version: z.number() }) } } },
	queries: { read: {} },
	events: {
		closed: { data: z.object({ id: z.string() }), key: 'id' },
		forgotten: { data: z.object({ owner: z.string() }), key: 'owner', erases: true },
	},
});

type BankTransaction = Writer & { readonly emit: { forgotten(data: { owner: string }): void } };

/** A running service that executes the functions of a test, one at a time, on behalf of `ada`. */
export interface RunningBank {
	readonly clock: ManualClock;
	/** The option `codeVersion` of later starts. */
	readonly code: { version: string | undefined };
	tx<T>(work: (t: BankTransaction) => Promise<T> | T): Promise<T>;
	read<T>(work: (t: Reader) => Promise<T>): Promise<T>;
	/** Runs a statement on the file, as another process would. Returns the values of each row. */
	rows(statement: string): unknown[][];
	/** Starts the service again on its data. */
	restart(...aggregates: AnyAggregate[]): Promise<void>;
}

export async function openBank(
	opened: AsyncDisposableStack,
	...aggregates: AnyAggregate[]
): Promise<RunningBank> {
	const dataDir = await mkdtemp(join(tmpdir(), 'aggregates-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const clock = new ManualClock();
	const host = { ...nodeHost(), clock, logs: { write: () => {}, flush: async () => {} } };
	const code: RunningBank['code'] = { version: 'first' };
	let next: (t: unknown) => Promise<void>;
	const start = (listed: AnyAggregate[]) => {
		const bank = service(Bank, { migrations: [], aggregates: listed }, ({ tx, read }) => ({
			commands: { write: () => tx(next) },
			queries: { read: () => read(next) },
		}));
		return run(app('bank', [bank]), { dataDir, host, codeVersion: () => code.version });
	};
	let fleet = await start(aggregates);
	opened.defer(() => fleet.close());
	const execute = async <T>(
		kind: 'write' | 'read',
		work: (t: never) => Promise<T> | T,
	): Promise<T> => {
		let result: T | undefined;
		next = async (t) => {
			result = await work(t as never);
		};
		const client = fleet.client(Bank, {
			principal: { subject: 'ada', issuer: 'test', scopes: [] },
		});
		await client[kind]().catch((error) => Promise.reject(error.cause ?? error));
		return result as T;
	};
	return {
		clock,
		code,
		tx: (work) => execute('write', work),
		read: (work) => execute('read', work),
		rows: (statement) => {
			using database = new DatabaseSync(join(dataDir, 'bank.sqlite'));
			return database.prepare(statement).all().map(Object.values);
		},
		restart: async (...listed) => {
			await fleet.close();
			fleet = await start(listed);
		},
	};
}

/** The target of an import into the bank. */
export function importTarget(...models: readonly Model[]): Parameters<typeof importEvent>[1] {
	const ids = new TenantIds(streamIds, { notify: () => {}, onNotify: () => {} });
	return { service: 'bank', models, ids };
}
