// The operations plane of a release in containers: the collector with its console, and the variables that connect it.

import type { ProcessGroup } from '@flotilla/server/project';
import { LAUNCHER } from '../build/layout.ts';
import { hostOf, PORTS, portsFrom, type Release } from './release.ts';

type Variables = Readonly<Record<string, string>>;

export const CONSOLE = {
	name: 'console',
	port: 4318,
	cpus: 1,
	requestedCores: 0.1,
	memoryMiB: 768,
} as const;

export const ADMIN_TOKEN = 'FLOTILLA_ADMIN_TOKEN';

/** Overrides the token in the secrets that all containers get. With it, a captured service could read the data of all. */
export const NO_ADMIN_TOKEN: Variables = { [ADMIN_TOKEN]: '' };

/** Returns the secrets of the app that the console gets, and whether it needs each one to start. */
export function consoleSecrets({ hasAlertWebhook }: Release): Readonly<Record<string, boolean>> {
	return {
		[ADMIN_TOKEN]: true,
		FLOTILLA_TELEMETRY_TOKEN: false,
		// It reads no configuration, so alerts would otherwise reach nobody.
		FLOTILLA_ALERT_WEBHOOK: hasAlertWebhook,
	};
}

export const COLLECT: readonly string[] = [
	'node',
	LAUNCHER,
	'collect',
	'--host',
	'0.0.0.0',
	'--data',
	'/data/console',
];

export function hasConsole({ telemetry }: Release): boolean {
	return telemetry !== 'off';
}

/** Returns the variable that sends the requests of operators through a gateway. */
export function throughGateway(release: Release): Variables {
	return { FLOTILLA_ADMIN_ADDRESS: gatewayPorts(release)[0] ?? '' };
}

/** Returns the variables by which operators see a process, and all gateways from one of them. */
export function operationsVariables(release: Release, { hasGateway }: ProcessGroup): Variables {
	const { image, storage, telemetry } = release;
	return {
		FLOTILLA_IMAGE: image,
		// Members know each other.
		...(hasGateway &&
			storage !== 'replicated' && { FLOTILLA_ADMIN_GATEWAYS: gatewayPorts(release).join() }),
		...(telemetry === 'console' && {
			FLOTILLA_TELEMETRY: `http://${hostOf(release, CONSOLE)}:${CONSOLE.port}`,
		}),
	};
}

function gatewayPorts(release: Release): readonly string[] {
	return release.groups
		.filter(({ hasGateway }) => hasGateway)
		.flatMap((group) =>
			portsFrom(PORTS.operations, group).map((port) => `${hostOf(release, group)}:${port}`),
		);
}
