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
	const brief = { timeoutMs: limits.questionMs };
	try {
		const { items, failures } = await allPages((page) => list({}, page), brief);
		// A health check may be slow, but a frozen process would keep the page empty for that whole time.
		const wait = failures.length > 0 ? brief : { timeoutMs: limits.healthMs };
		const [checks, groups] = await Promise.all([
			allPages((page) => health({}, page), wait).catch(() => undefined),
			allPages((page) => status({}, page), wait).catch(() => undefined),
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
