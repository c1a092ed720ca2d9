import { type Administration, administer } from '../admin/administer.ts';
import { ProcessesAdmin } from '../admin/process-contract.ts';
import { machineName, processUsage, thisProcess } from '../node/process.ts';
import { addressesServed } from '../service/app.ts';
import type { FeatureParts } from '../service/feature.ts';
import type { Health } from './fleet.ts';

export interface ProcessFacts {
	readonly startedAtMs: number;
	readonly isSimulated: boolean;
	readonly release: string | undefined;
	readonly health: () => Promise<Health>;
}

const unmeasured = { processId: 0, busyMs: 0, cpuMs: 0, residentBytes: 0 };

/** Implements `ProcessesAdmin`. A simulated process reports no resource usage, which would differ between runs. */
export function administerProcess(
	{ app, services, peers, shard }: Pick<FeatureParts, 'app' | 'services' | 'peers' | 'shard'>,
	{ startedAtMs, isSimulated, release, health }: ProcessFacts,
): Administration {
	return administer(ProcessesAdmin, {
		queries: {
			list: () => ({
				app: app.name,
				instance: peers.instance,
				serves: addressesServed(services),
				...(services.some(({ sharded }) => sharded) && { shard: shard?.number }),
				startedAtMs,
				endpoint: peers.address ? `${peers.address.host}:${peers.address.port}` : null,
				...(isSimulated ? { ...unmeasured, version: release } : measured(release)),
				links: peers.instances?.links ?? [],
			}),
			health,
		},
	});
}

function measured(release: string | undefined) {
	const { id, busyMs, environment } = thisProcess();
	return {
		version: release ?? (environment.FLOTILLA_RELEASE || environment.FLOTILLA_IMAGE),
		machine: machineName(),
		processId: id,
		busyMs: Math.round(busyMs),
		...processUsage(),
	};
}
