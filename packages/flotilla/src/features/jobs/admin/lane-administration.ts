import { type Administration, administerServices } from '../../../admin/administer.ts';
import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { lastingAddress } from '../../../context/identity.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import type { SqlSession } from '../../../host/database.ts';
import { laneName, laneNameOf } from '../model/lane-overrides.ts';
import { isLimited } from '../model/lanes.ts';
import { readLaneUse, storePause } from '../store/lane-limits.ts';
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
		for (const address of addresses) await storePause(session, laneNameOf(address), isPaused);
		return addresses;
	});
	const lanes = await readQueue(queue, (session) => readLanes(session, queue));
	return lanes.filter(({ command }) => changed?.includes(command));
}

async function readLanes(
	session: SqlSession,
	{ commands, optionsOf }: AdministeredLanes,
): Promise<readonly LaneSummary[]> {
	const { paused, slots } = await readLaneUse(session);
	return commands.map(({ address }) => {
		const { concurrency, perSecond, concurrencyPerGroup } = optionsOf(address);
		return {
			command: address,
			isPaused: paused.has(laneNameOf(address)),
			running: slots.get(lastingAddress(address)) ?? 0,
			concurrency,
			perSecond,
			concurrencyPerGroup,
		};
	});
}
