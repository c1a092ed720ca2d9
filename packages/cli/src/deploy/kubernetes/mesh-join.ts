import { hostOf, PORTS, type Release } from '../release.ts';

/** The control plane of a mesh. Its account, Service and ConfigMap are named after it. */
export const CONTROL_PLANE = {
	name: 'mesh',
	port: 7401,
	cpus: 1,
	requestedCores: 0.1,
	memoryMiB: 512,
} as const;

const AUTHORITIES = 'authorities.pem';

/** Returns the volume `mesh`, if pods join one: the token of their account, and the authorities. */
export function joinVolumes(release: Release): readonly { name: string; projected: object }[] {
	if (release.mesh === undefined) return [];
	const sources = [
		{
			serviceAccountToken: { path: 'token', audience: release.mesh.domain, expirationSeconds: 600 },
		},
		authoritiesOf(release),
	];
	return [{ name: 'mesh', projected: { sources } }];
}

/** Returns the volume `mesh` of a pod that only verifies the processes of a mesh, and the variable that names its file. */
export function trustOf(release: Release): {
	readonly volumes: readonly { readonly name: string }[];
	readonly variables: Readonly<Record<string, string>>;
} {
	if (release.mesh === undefined) return { volumes: [], variables: {} };
	const volume = { name: 'mesh', ...authoritiesOf(release) };
	return { volumes: [volume], variables: { FLOTILLA_MESH_AUTHORITIES: `/mesh/${AUTHORITIES}` } };
}

function authoritiesOf(release: Release): object {
	// With `items`, a pod waits until the control plane has published them.
	const items = [{ key: AUTHORITIES, path: AUTHORITIES }];
	return { configMap: { name: hostOf(release, CONTROL_PLANE), items } };
}

export function joinVariables(release: Release): Readonly<Record<string, string>> {
	if (release.mesh === undefined) return {};
	return {
		FLOTILLA_MESH: `https://${hostOf(release, CONTROL_PLANE)}:${CONTROL_PLANE.port}`,
		FLOTILLA_JOIN_TOKEN: '/mesh/token',
		FLOTILLA_MESH_AUTHORITIES: `/mesh/${AUTHORITIES}`,
		FLOTILLA_MESH_PORT: `${PORTS.meshGrpc}`,
		// The control plane lists this address, also for a member of replicated databases.
		FLOTILLA_LISTEN: `$(POD_IP):${PORTS.transport}`,
	};
}
