import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectToPorts, findOperationsPorts } from '@flotilla/server/admin';
import { adminClient, ReplicationAdmin } from 'flotilla/admin';
import { postgresServer, postgresVersion } from '../../benchmarks/src/checkout/postgres-server.ts';
import { childrenOf } from '../../benchmarks/src/harness/process-tree.ts';
import { faults } from '../../packages/cli/src/drill/faults.ts';
import type { Fleet } from './fleet.ts';
import { type Engine, members, servicesOf } from './topology.ts';

const databaseUrl = process.env.FLOTILLA_POSTGRES_URL ?? '';

/** Breaks something, and resolves when it runs again. */
export type Drill = (fleet: Fleet) => Promise<void>;

/** Longer than the deadline of a call, so that no call can wait for the end of a fault. */
const FAULT_MS = 12_000;
/** Shorter than the deadline, because no other process can respond to the calls that a gateway has taken. */
const GATEWAY_FREEZE_MS = 3_000;
/** The time until a supervisor starts a killed process again. */
const DEAD_MS = 3_000;

const LASTING = ['freeze', 'slow', 'cut', 'delay'] as const;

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

/** A fault of `flotilla drill`. The command itself needs `flotilla up`. */
const fault =
	(kind: (typeof LASTING)[number], name: string, forMs = FAULT_MS): Drill =>
	async (fleet) => {
		using _ = fleet.outages.begin(`${name} ${kind}`);
		const { processId, data } = fleet.process(name);
		await faults[kind]([{ processId, data, fleet: undefined }], forMs);
	};

/** Kills the processes of PostgreSQL but the first one, which then recovers from the write-ahead log. */
const crashDatabase =
	(outageMs: number): Drill =>
	async ({ outages, journal }) => {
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

/** Kills two members, so that the third has no majority. */
const loseMajority =
	(outageMs: number): Drill =>
	async (fleet) => {
		using _ = fleet.outages.begin('database');
		const victims = members.slice(0, 2).map((name) => kill(name, () => sleep(outageMs)));
		await Promise.all(victims.map((drill) => drill(fleet)));
	};

/** Every write and strong read waits for a leader that is slow, as for a slow database server. It keeps its role. */
const slowLeader =
	(name: string): Drill =>
	async (fleet) => {
		using _ = fleet.outages.begin('database');
		await fault('slow', name)(fleet);
	};

/** Runs a drill on the member that leads at that time, or on one that follows. */
const byRole =
	(role: 'leader' | 'follower', drillOf: (name: string) => Drill): Drill =>
	async (fleet) => {
		const ports = findOperationsPorts(fleet.process('member-c').data);
		const { items } = await adminClient(ReplicationAdmin, connectToPorts(ports)).status({});
		const leader = items[0]?.leader;
		assert.ok(leader, 'the calm group has no leader');
		const name = role === 'leader' ? leader : members.find((one) => one !== leader);
		fleet.journal.note(`the ${role} is ${name}`);
		await drillOf(name as string)(fleet);
	};

/** The instances `-b` get no signal to end, so that a leak has the whole time to show. */
const onServer: Readonly<Record<string, Drill>> = {
	...Object.fromEntries(
		Object.keys(servicesOf).flatMap((kind) => [
			[`kill ${kind}-a`, kill(`${kind}-a`)],
			[`restart ${kind}-a`, restart(`${kind}-a`)],
			...LASTING.map((name) => [`${name} ${kind}-b`, fault(name, `${kind}-b`)]),
		]),
	),
	'kill control, and concurrently restart stock-a': kill('control', restart('stock-a')),
	'crash the database': crashDatabase(0),
	'crash the database, and keep it down': crashDatabase(FAULT_MS),
	'crash the database, and keep it down for a minute': crashDatabase(60_000),
};

const inGroup: Readonly<Record<string, Drill>> = {
	...Object.fromEntries(
		(['leader', 'follower'] as const).flatMap((role) => [
			[`kill the ${role}`, byRole(role, kill)],
			[`restart the ${role}`, byRole(role, restart)],
			...LASTING.map((kind) => [`${kind} the ${role}`, byRole(role, (name) => fault(kind, name))]),
		]),
	),
	'slow the leader': byRole('leader', slowLeader),
	'kill control, and concurrently restart member-a': kill('control', restart('member-a')),
	'kill two members': loseMajority(0),
	'kill two members, and keep them down': loseMajority(FAULT_MS),
	'kill two members, and keep them down for a minute': loseMajority(60_000),
};

export function drillsOf(engine: Engine): Readonly<Record<string, Drill>> {
	return {
		...(engine === 'postgres' ? onServer : inGroup),
		'kill gateway-a': kill('gateway-a'),
		'restart gateway-a': restart('gateway-a'),
		'freeze gateway-b': fault('freeze', 'gateway-b', GATEWAY_FREEZE_MS),
		'freeze control': fault('freeze', 'control'),
		'rotate the authority': async (fleet) => void (await fleet.mesh('rotate')),
		'kill collector': kill('collector'),
		'freeze collector': fault('freeze', 'collector'),
	};
}

/** Replaces the instances of orders, one after the other. */
export async function rollOut(fleet: Fleet, release: 'stable' | 'next'): Promise<void> {
	const names = fleet.namesOf('orders');
	for (const name of names) fleet.process(name).variables.FLOTILLA_RELEASE = release;
	await restart(...names)(fleet);
}
