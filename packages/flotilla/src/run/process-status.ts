import { type Administration, administer } from '../admin/administer.ts';
import { ProcessesAdmin } from '../admin/process-contract.ts';
import { processUsage, thisProcess } from '../node/process.ts';
import { addressesServed } from '../service/app.ts';
import type { FeatureParts } from '../service/feature.ts';

const unmeasured = { processId: 0, busyMs: 0, cpuMs: 0, residentBytes: 0 };

/** Implements `ProcessesAdmin`. A simulated process reports no resource usage, which would differ between runs. */
export function administerProcess(
	{ app, services, peers }: Pick<FeatureParts, 'app' | 'services' | 'peers'>,
	{ startedAtMs, isSimulated }: { readonly startedAtMs: number; readonly isSimulated: boolean },
): Administration {
	return administer(ProcessesAdmin, {
		queries: {
			list: () => ({
				app: app.name,
				instance: peers.instance,
				serves: addressesServed(services),
				startedAtMs,
				endpoint: peers.address ? `${peers.address.host}:${peers.address.port}` : null,
				...(isSimulated ? unmeasured : measured()),
				links: peers.instances?.links ?? [],
			}),
		},
	});
}

function measured(): typeof unmeasured {
	const { id, busyMs } = thisProcess();
	return { processId: id, busyMs: Math.round(busyMs), ...processUsage() };
}
