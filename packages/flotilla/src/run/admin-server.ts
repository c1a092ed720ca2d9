// Imported at the first request of an operator, so that the operator API costs a process nothing before.

import { AdminServer } from '../admin/server.ts';
import { administerWork } from '../admin/work-administration.ts';
import type { Database } from '../host/database.ts';
import type { Tokens } from '../host/secrets.ts';
import type { GroupMember } from '../service/database-group.ts';
import type { FeatureInstance, FeatureParts } from '../service/feature.ts';
import type { Service } from '../service/service.ts';
import { administerGroupCommit } from './group-commit-status.ts';
import { administerLeases } from './lease-status.ts';
import { neighbourRoutes } from './neighbour-routes.ts';
import { administerProcess, type ProcessFacts } from './process-status.ts';
import type { RunOptions } from './run-options.ts';
import { absentMemberRoutes, gatewayRoutes } from './unlisted-routes.ts';

export interface AdminParts
	extends ProcessFacts,
		Pick<
			FeatureParts,
			'app' | 'services' | 'host' | 'telemetry' | 'peers' | 'limits' | 'units' | 'shard'
		> {
	/** By name of the service. */
	readonly databases: ReadonlyMap<string, Database>;
	readonly features: readonly FeatureInstance[];
	readonly token: Tokens | undefined;
	readonly directory: { readonly path: string };
	readonly appDir: string | undefined;
	readonly adminGateways: RunOptions['adminGateways'];
	readonly member: GroupMember | undefined;
}

export function loadAdminServer(parts: AdminParts): Promise<AdminServer> {
	const { app, services, host, peers, features, directory, appDir, isSimulated } = parts;
	const place = { dataDir: directory.path, appDir };
	const namesOf = (all: readonly Service[]) => all.map(({ contract }) => contract.name);
	return AdminServer.load({
		...parts,
		app: app.name,
		instance: peers.instance,
		services: namesOf(services),
		expected: namesOf(peers.instances === undefined ? services : app.services),
		neighbours: async () => [
			...(isSimulated ? [] : await neighbourRoutes(host.disk, app.name, place)),
			...(await gatewayRoutes(parts.adminGateways, parts.token, peers.mesh)),
			...absentMemberRoutes(parts.member, namesOf(services)),
		],
		loaders: [
			() => administerProcess(parts, parts),
			() => administerLeases(parts.databases, parts.limits.leaseMs),
			() => administerGroupCommit(parts.databases),
			async () =>
				administerWork(
					await Promise.all(features.flatMap((one) => one.failedWork?.() ?? [])),
					app.services.flatMap(({ contract, needs }) => [contract, ...Object.values(needs)]),
				),
			...features.flatMap((one) => one.admin?.bind(one) ?? []),
		],
	});
}
