import { filesHandler, serveFileRequest } from '../../call/files/file-server.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ObjectStore } from '../../host/object-store.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Feature } from '../../service/uses.ts';
import { checkingPeer } from '../../transport/handlers.ts';
import { requireDatabase } from '../../work/calling-context.ts';
import type { Bucket, BucketTransaction } from './bucket.ts';
import { bucketMember, transactionMember } from './members.ts';
import { bucketMigration } from './migration.ts';
import { BucketSettings, openStore } from './open-store.ts';
import { ServiceBucket } from './service-bucket.ts';

/**
 * Adds `bucket` to the environment of a service, and `t.bucket` to its transactions. The bytes are in the data directory,
 * or where `BUCKET_URL` says, and in memory in a simulation. The service needs a database.
 *
 * @example
 * service(Documents, { migrations, uses: [bucket] }, ({ tx, bucket }) => …);
 */
export const bucket: Feature<{
	readonly environment: { readonly bucket: Bucket };
	readonly transaction: { readonly bucket: BucketTransaction };
}> = {
	...feature({ name: 'bucket', migrations: [bucketMigration], create }),
	settings: BucketSettings,
};

function create(
	parts: FeatureParts,
): FeatureInstance<{ readonly bucket: Bucket }, { readonly bucket: BucketTransaction }> {
	const { app, services, units, host, telemetry } = parts;
	let opened: ObjectStore | undefined;
	const store = () => opened as ObjectStore;
	const buckets = new Map(
		services.map(({ contract: { name: service } }) => {
			const unit = requireDatabase(units.get(service), service);
			const own = { app: app.name, service, unit, host, telemetry, store };
			return [service, [new ServiceBucket(own), own] as const];
		}),
	);
	const servers = [...buckets.values()].map(([objects]) => objects);
	const bucketOf = (service: string) => {
		const found = buckets.get(service);
		if (found !== undefined) return found;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', `'${service}' has no bucket in this process.`);
	};
	return {
		fileServers: servers,
		handlers: {
			// A peer can only add an upload, which expires, or use an id that a call has given to it.
			[filesHandler]: checkingPeer((body: Uint8Array) =>
				serveFileRequest(body, (service) => bucketOf(service)[0]),
			),
		},
		environmentOf: ({ contract }) => ({ bucket: bucketMember(...bucketOf(contract.name)) }),
		transactionOf: ({ contract }, t) => ({
			bucket: transactionMember(bucketOf(contract.name)[1], t),
		}),
		// Before the `start` of any service.
		async load() {
			if (servers.length > 0) opened = await openStore(parts);
		},
		async start() {
			for (const objects of servers) objects.start();
		},
		async close() {
			for (const objects of servers) objects.stop();
		},
	};
}
