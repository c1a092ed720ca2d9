import { isFlotillaError } from 'flotilla';
import {
	type AdminConnection,
	adminClient,
	allPages,
	ProcessesAdmin,
	ReplicationAdmin,
} from 'flotilla/admin';
import type { FleetStatus } from './contract.ts';
import { limits } from './limits.ts';
import { placeOf } from './work.ts';

/** Asks all processes about themselves. A failed health check hides none of them. */
export async function readFleet(app: AdminConnection): Promise<FleetStatus> {
	const nowMs = Date.now();
	const { list, health } = adminClient(ProcessesAdmin, app);
	const { status } = adminClient(ReplicationAdmin, app);
	const patient = { timeoutMs: limits.healthMs };
	try {
		const [{ items, failures }, checks, groups] = await Promise.all([
			allPages((page) => list({}, page), { timeoutMs: limits.questionMs }),
			allPages((page) => health({}, page), patient).catch(() => undefined),
			allPages((page) => status({}, page), patient).catch(() => undefined),
		]);
		const healthOf = new Map(checks?.items.map(({ instance, ...own }) => [instance, own]));
		return {
			nowMs,
			processes: items.map((one) => ({ ...one, health: healthOf.get(one.instance) })),
			unreachable: failures.map((one) => ({ name: placeOf(one), reason: one.message })),
			groups: [...(groups?.items ?? [])],
		};
	} catch (error) {
		if (!isFlotillaError(error)) throw error;
		return {
			nowMs,
			processes: [],
			unreachable: [{ name: 'the whole app', reason: error.message }],
			groups: [],
		};
	}
}
