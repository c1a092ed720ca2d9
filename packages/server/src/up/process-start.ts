import type { MeshSponsor } from '@flotilla/mesh';
import type { Settings } from '../config/config.ts';
import type { Flags } from '../config/flags.ts';
import { stopTimeoutOf } from '../config/limits.ts';
import { serveOf } from '../project/process-groups.ts';
import { joinVariables } from '../serve/mesh.ts';
import { isReplicated } from '../serve/part.ts';
import { shiftedPorts } from '../serve/shifted-ports.ts';
import { CAN_SHARE_PORTS } from '../serve/workers.ts';
import type { FleetLayout } from './layout.ts';
import type { MemberRequest } from './messages.ts';
import { instancesBefore, type Planned } from './plan.ts';

/** The facts about a fleet from which each of its processes gets its flags and variables. */
export interface SharedByProcesses {
	readonly path: string | undefined;
	readonly flags: Flags;
	readonly settings: Settings;
	readonly plan: readonly Planned[];
	readonly layout: FleetLayout;
	readonly sponsor: MeshSponsor | undefined;
	/** The port of the gateway for the members of a group. */
	readonly freePort: number;
	readonly telemetry: string | undefined;
	readonly registry: string | undefined;
}

/** @param gatewayUrl That of the first process of the gateway. With port 0, clients keep the address that it got. */
export function requestOf(
	planned: Planned,
	{ path, flags, settings, plan, layout, freePort, telemetry, registry }: SharedByProcesses,
	gatewayUrl: string | undefined,
): MemberRequest {
	const { group, name } = planned;
	const shift = CAN_SHARE_PORTS ? 0 : plan.indexOf(planned);
	return {
		path,
		defaults: {
			appDir: layout.appDir,
			...(group.max > 1 && CAN_SHARE_PORTS && { reusePort: true }),
		},
		stopMs: stopTimeoutOf(settings),
		flags: {
			...flags,
			...shiftedPorts(settings, instancesBefore(planned, plan)).flags,
			serve: serveOf(group),
			shard: `${group.shard?.number ?? 1}`,
			cpus: `${group.cpus}`,
			data: layout.dataOf(planned),
			port: (gatewayUrl && new URL(gatewayUrl).port) || flags.port,
			telemetry,
			registry,
			...(isReplicated(settings) && { member: name, port: `${freePort + shift}` }),
		},
	};
}

export async function variablesOf(
	planned: Planned,
	{ settings, plan, sponsor }: SharedByProcesses,
): Promise<NodeJS.ProcessEnv> {
	const { hasGateway, services } = planned.group;
	const joining = await joinVariables(sponsor, hasGateway ? ['gateway', ...services] : services);
	return {
		...shiftedPorts(settings, instancesBefore(planned, plan)).environment,
		...joining,
		// It overrides the configuration too. The processes of one machine reach each other without the token.
		...(!hasGateway && { FLOTILLA_ADMIN_TOKEN: '' }),
	};
}
