import { hostOf } from '../release.ts';
import { head, labelsOf, type Owner } from './cluster.ts';
import { DATA_CLAIM } from './workload.ts';

/** Returns the objects of one pod with a volume, whose port only the pods of its app can reach. */
export function singlePodObjects(owner: Owner, port: number, pod: object): readonly object[] {
	const { release, group } = owner;
	const labels = labelsOf(owner);
	const ports = [{ port }];
	const app = { podSelector: { matchLabels: { 'app.kubernetes.io/part-of': release.app } } };
	return [
		{ ...head('v1', 'Service', owner), spec: { selector: labels, ports } },
		{
			...head('networking.k8s.io/v1', 'NetworkPolicy', owner),
			spec: {
				podSelector: { matchLabels: labels },
				policyTypes: ['Ingress'],
				ingress: [{ from: [app], ports }],
			},
		},
		{
			...head('apps/v1', 'StatefulSet', owner),
			spec: {
				replicas: 1,
				serviceName: hostOf(release, group),
				// A rollback must replace a pod that is not ready.
				podManagementPolicy: 'Parallel',
				selector: { matchLabels: labels },
				volumeClaimTemplates: [DATA_CLAIM],
				template: { metadata: { labels }, spec: pod },
			},
		},
	];
}
