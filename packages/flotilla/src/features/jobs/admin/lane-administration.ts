import { type Administration, administerServices } from '../../../admin/administer.ts';
import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { lastingAddress } from '../../../context/identity.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { laneName, laneNameOf } from '../model/lane-overrides.ts';
import { isLimited } from '../model/lanes.ts';
import { type LaneSummary, LanesAdmin } from './lanes-contract.ts';

/** The lanes of one service. */
export interface AdministeredLanes extends AdministeredQueue {
	/** The commands that the service can enqueue or has scheduled. */
	readonly commands: readonly Operation[];
	readonly optionsOf: (operation: string) => LaneOptions;
	/** Resolves when all instances obey a pause that has committed. */
	readonly awaitPause: () => Promise<void>;
}

/** Implements `LanesAdmin`. @param queues By name of the service. */
export function administerLanes(queues: ReadonlyMap<string, AdministeredLanes>): Administration {
	return administerServices(LanesAdmin, queues, (queue) => ({
		queries: {
			list: async (_, page) => {
				const lanes = await readQueue(queue, (session) => readLanes(session, queue));
				const isNotable = ({ command, isPaused, running }: LaneSummary): boolean =>
					isPaused || running > 0 || isLimited(queue.optionsOf(command));
				return page.slice(lanes.filter(isNotable), ({ command }) => [command]);
			},
		},
		commands: {
			pause: async ({ command }) => {
				const lanes = await setPaused(queue, command, true);
				if (lanes.length > 0) await queue.awaitPause();
				return lanes;
			},
			resume: ({ command }) => setPaused(queue, command, false),
		},
	}));
}

async function setPaused(
	queue: AdministeredLanes,
	name: string,
	isPaused: boolean,
): Promise<readonly LaneSummary[]> {
	const named = queue.commands.filter(
		(command) => name === command.address || name === laneName(command),
	);
	const addresses = named.map(({ address }) => address);
	if (addresses.length === 0) return [];
	const changed = await changeQueue(queue, async (session) => {
		for (const address of addresses) {
			await session.query(sql`
				insert into flotilla_job_lanes (operation, is_paused) values (${laneNameOf(address)}, ${Number(isPaused)})
				on conflict (operation) do update set is_paused = excluded.is_paused`);
		}
		return addresses;
	});
	const lanes = await readQueue(queue, (session) => readLanes(session, queue));
	return lanes.filter(({ command }) => changed?.includes(command));
}

async function readLanes(
	session: SqlSession,
	{ commands, optionsOf }: AdministeredLanes,
): Promise<readonly LaneSummary[]> {
	const [paused, started] = await Promise.all([
		session.query(sql`select operation from flotilla_job_lanes where is_paused = 1`),
		session.query(
			sql`select operation, count(*) as jobs from flotilla_jobs where started_ms is not null group by operation`,
		),
	]);
	return commands.map(({ address }) => {
		const { concurrency, perSecond, concurrencyPerGroup } = optionsOf(address);
		return {
			command: address,
			isPaused: paused.rows.some(({ operation }) => operation === laneNameOf(address)),
			running: Number(
				started.rows.find(({ operation }) => operation === lastingAddress(address))?.jobs ?? 0,
			),
			concurrency,
			perSecond,
			concurrencyPerGroup,
		};
	});
}
