import type { MeshPolicy } from '@flotilla/mesh';
import type { ProcessGroup } from '@flotilla/server/project';
import { hostOf, keepsData, type Release } from '../release.ts';

/** The surroundings of an app in a cluster. */
export interface Cluster {
	readonly namespace: string;
	/** `NAME` or `NAMESPACE/NAME`. */
	readonly gateway: string;
	readonly hostname?: string;
	/** The secret with the certificate of the console. */
	readonly consoleTls?: string;
	/** `http://SERVICE.NAMESPACE:PORT`. */
	readonly prometheus: string;
	/** The rules for NetworkPolicies: those of the release, or of a `mesh.ts` whose mesh the pods do not join. */
	readonly mesh: MeshPolicy | undefined;
}

/** A group of processes in its cluster. */
export interface Placed {
	readonly release: Release;
	readonly cluster: Cluster;
	readonly group: ProcessGroup;
}

/** The owner of objects, which need not be a group of processes. */
export type Owner = Omit<Placed, 'group'> & { readonly group: Pick<ProcessGroup, 'name'> };

/** Returns the beginning of an object. */
export function head(
	apiVersion: string,
	kind: string,
	owner: Owner,
): { apiVersion: string; kind: string; metadata: object } {
	const { release, cluster, group } = owner;
	// A mesh takes the name of the account for that of the service.
	const name = kind === 'ServiceAccount' ? group.name : hostOf(release, group);
	return {
		apiVersion,
		kind,
		metadata: { name, namespace: cluster.namespace, labels: labelsOf(owner) },
	};
}

export function labelsOf({ release, group }: Owner): Readonly<Record<string, string>> {
	return { 'app.kubernetes.io/name': group.name, 'app.kubernetes.io/part-of': release.app };
}

export function workloadKind({
	release,
	group,
}: Omit<Placed, 'cluster'>): 'StatefulSet' | 'Deployment' {
	return keepsData(release, group) ? 'StatefulSet' : 'Deployment';
}

/** Returns the names that a group has in the rules of a mesh. */
export function meshNamesOf({ services, hasGateway }: ProcessGroup): readonly string[] {
	return hasGateway ? ['gateway', ...services] : services;
}

/** Returns a number of cores as a quantity of Kubernetes. */
export function millicores(cores: number): string {
	return `${Math.round(cores * 1_000)}m`;
}
