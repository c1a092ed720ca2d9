import type { Gateway } from '@flotilla/gateway';
import type { App } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { type FeatureInstance, type FeatureParts, feature } from 'flotilla/feature';
import type { ContractsLock } from 'flotilla/internal';
import { makeDataDirectory } from 'flotilla/internal';
import { checkOptions } from 'flotilla/internal/run';
import { type Fleet, type RunOptions, run, staticRegistry } from 'flotilla/run';
import { gatewayName } from '../policy/policy.ts';
import type { DataPlane } from './data-plane.ts';
import { type JoinOptions, joinMesh } from './join.ts';
import { checkListed, isReachable, meshRegistry } from './registry.ts';

/** The options of a process in a mesh. */
export interface MeshRunOptions extends RunOptions {
	readonly mesh: JoinOptions & {
		/** The port for gRPC and proxies, beside `transport.listen`. Default: a free one. */
		readonly grpcPort?: number | undefined;
		/** The content of `contracts.lock.json`, which keeps the numbers of fields in gRPC. */
		readonly lock?: ContractsLock | undefined;
	};
}

/**
 * Like `run`, with the certificates, the rules and the registry of a mesh. Calls of the process itself count as calls of
 * `gateway`. A process with all services or with none needs that name in its certificate.
 *
 * @throws {FlotillaError} Like `run`. `FLOTILLA_UNAUTHENTICATED`: the join token is rejected; `FLOTILLA_UNAVAILABLE`: a first
 *   start needs the control plane; `FLOTILLA_IDENTITY_EXPIRED`
 */
export async function runInMesh(app: App, { mesh, ...options }: MeshRunOptions): Promise<Fleet> {
	const { transport = {}, serve, dataDir, host = nodeHost() } = options;
	const { listen, release, zone, weight } = transport;
	// A mistake must not use up the join token.
	await checkOptions(app, {
		...options,
		transport: { ...transport, registry: staticRegistry({}) },
	});
	checkListed(transport.registry === undefined ? listen?.host : undefined, release);
	const here = app.services
		.map(({ contract }) => contract.name)
		.filter((name) => serve?.includes(name) ?? true);
	const services = serve?.length ? here : [gatewayName, ...here];
	await makeDataDirectory(host.disk, dataDir);
	await using opened = new AsyncDisposableStack();
	const member = opened.use(
		await joinMesh({ ...mesh, directory: `${dataDir}/mesh`, services, host }),
	);
	const { plane } = member;
	let grpc: Gateway | undefined;
	const create = (parts: FeatureParts): FeatureInstance => {
		measure(plane, parts);
		return {
			admin: async () => {
				const [{ administer }, { MeshAdmin }] = await Promise.all([
					import('flotilla/admin'),
					import('../admin.ts'),
				]);
				return administer(MeshAdmin, { queries: { status: () => member.status() } });
			},
			drain: () => member.register(null).then(() => grpc?.close()),
			close: () => member[Symbol.asyncDispose](),
		};
	};
	const registry = meshRegistry(plane, transport.registry);
	const fleet = opened.use(
		await run(
			{ ...app, features: [...app.features, feature({ name: 'mesh', create })] },
			{
				...options,
				operationsTls: () => plane.tls,
				transport: { ...transport, registry, mesh: plane },
			},
		),
	);
	const { address } = fleet;
	if (address !== undefined && isReachable(address.host)) {
		const { lock, grpcPort: port = 0 } = mesh;
		const contracts = fleet.contracts.filter(({ name }) => here.includes(name));
		// It loads the gateway, which a process that only calls others does not need.
		const { serveGrpc } = await import('./grpc-server.ts');
		grpc = await serveGrpc(fleet, {
			plane,
			contracts,
			...address,
			port,
			grpc: lock ? { lock } : true,
		});
		const serves = contracts.map(({ name, version }) => `${name}@${version}`);
		await member.register({
			serves,
			...address,
			httpsPort: grpc.address.port,
			release,
			zone,
			weight,
		});
	}
	opened.move();
	return fleet;
}

function measure(plane: DataPlane, { telemetry: { metrics } }: FeatureParts): void {
	plane.onDenial = (from, to, decision) => {
		const help = 'Calls that no rule of the mesh allows.';
		metrics.counter('flotilla.mesh.denials', help, { from, to, decision }).value++;
	};
	const expiry = metrics.gauge(
		'flotilla.mesh.certificate.expiry[s]',
		'When the certificate of this process expires, since 1970.',
		{},
	);
	const update = (): void => {
		expiry.value = plane.self.expiresAtMs / 1_000;
	};
	plane.onChange(update);
	update();
}
