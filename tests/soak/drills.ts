import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgresServer, postgresVersion } from '../../benchmarks/src/checkout/postgres-server.ts';
import { childrenOf } from '../../benchmarks/src/harness/process-tree.ts';
import { faults } from '../../packages/cli/src/drill/faults.ts';
import type { Fleet } from './fleet.ts';

/** Breaks something, and resolves when it runs again. */
export type Drill = (fleet: Fleet) => Promise<void>;

/** Longer than the deadline of a call, so that no call can wait for the end of a fault. */
const FAULT_MS = 12_000;
/** Shorter than the deadline, because no other process can respond to the calls that a gateway has taken. */
const GATEWAY_FREEZE_MS = 3_000;
/** The time until a supervisor starts a killed process again. */
const DEAD_MS = 3_000;

const kill =
	(name: string, during: Drill = () => sleep(DEAD_MS)): Drill =>
	async (fleet) => {
		using _ = fleet.outages.begin(`${name} killed`);
		await fleet.stop(name, 'SIGKILL');
		await during(fleet);
		await fleet.start(name);
	};

const restart =
	(...names: readonly string[]): Drill =>
	async (fleet) => {
		for (const name of names) {
			using _ = fleet.outages.begin(`${name} stopped`);
			await fleet.stop(name, 'SIGTERM');
			await fleet.start(name);
		}
	};

/** A fault of `flotilla drill`. The command itself needs `flotilla up`, which rejects a mesh. */
const fault =
	(kind: 'freeze' | 'slow' | 'cut' | 'delay', name: string, forMs = FAULT_MS): Drill =>
	async (fleet) => {
		using _ = fleet.outages.begin(`${name} ${kind}`);
		const { processId, data } = fleet.process(name);
		await faults[kind]([{ processId, data, fleet: undefined }], forMs);
	};

/** Kills the processes of PostgreSQL but the first one, which then recovers from the write-ahead log. */
const crashDatabase =
	(outageMs: number): Drill =>
	async ({ databaseUrl, outages, journal }) => {
		const server = await postgresServer(databaseUrl);
		const [first] = server.processes({ database: 'postgres' }).roots;
		await server.close();
		assert.ok(first !== undefined);
		using _ = outages.begin('database');
		const resume = (): void => void process.kill(first, 'SIGCONT');
		process.once('exit', resume);
		process.kill(first, 'SIGSTOP');
		for (const child of childrenOf(first)) process.kill(child, 'SIGKILL');
		await sleep(outageMs);
		process.off('exit', resume);
		resume();
		while (!(await postgresVersion(databaseUrl).catch(() => ''))) await sleep(100);
		journal.note('the database is ready');
	};

/** The instances `-b` get no signal to end, so that a leak has the whole time to show. */
export const drills: Readonly<Record<string, Drill>> = {
	...Object.fromEntries(
		['orders', 'stock', 'money'].flatMap((kind) => [
			[`kill ${kind}-a`, kill(`${kind}-a`)],
			[`restart ${kind}-a`, restart(`${kind}-a`)],
			...(['freeze', 'slow', 'cut', 'delay'] as const).map((name) => [
				`${name} ${kind}-b`,
				fault(name, `${kind}-b`),
			]),
		]),
	),
	'kill gateway-a': kill('gateway-a'),
	'restart gateway-a': restart('gateway-a'),
	'freeze gateway-b': fault('freeze', 'gateway-b', GATEWAY_FREEZE_MS),
	'kill control, and concurrently restart stock-a': kill('control', restart('stock-a')),
	'freeze control': fault('freeze', 'control'),
	'rotate the authority': async (fleet) => void (await fleet.mesh('rotate')),
	'kill collector': kill('collector'),
	'freeze collector': fault('freeze', 'collector'),
	'crash the database': crashDatabase(0),
	'crash the database, and keep it down': crashDatabase(FAULT_MS),
	'crash the database, and keep it down for a minute': crashDatabase(60_000),
};

/** Replaces the instances of orders, one after the other. */
export async function rollOut(fleet: Fleet, release: 'stable' | 'next'): Promise<void> {
	const names = ['orders-a', 'orders-b'];
	for (const name of names) fleet.process(name).variables.FLOTILLA_RELEASE = release;
	await restart(...names)(fleet);
}
