import { contract } from 'flotilla';
import { z } from 'zod';

export const Scan = z.object({ parcel: z.string(), step: z.int(), note: z.string().optional() });

/** Another system, which scans parcels. */
export const Carrier = contract('carrier', {
	version: 1,
	events: { scanned: { data: Scan, key: 'parcel' } },
});

/** Records the scans of the carrier and its own, and notifies partners of each. */
export const Tracking = contract('tracking', {
	version: 1,
	queries: { scans: { output: z.array(Scan) } },
	commands: { scan: { input: Scan } },
	events: { moved: { data: Scan, key: 'parcel' }, audited: { data: Scan, key: 'parcel' } },
});

/** A scan as the carrier publishes it. */
export function scanned(parcel: string, step: number | string): object {
	const id = `${parcel} ${step}`;
	return {
		specversion: '1.0',
		id,
		source: '/carrier',
		type: 'com.carrier.scanned',
		data: { parcel, step },
	};
}
