import { hostOf } from '../release.ts';
import { head, millicores, type Placed, workloadKind } from './cluster.ts';

/** As near to the autoscaler of `flotilla up` as Kubernetes gets. */
const behavior = {
	scaleUp: {
		stabilizationWindowSeconds: 0,
		policies: [{ type: 'Percent', value: 100, periodSeconds: 15 }],
	},
	scaleDown: {
		stabilizationWindowSeconds: 300,
		policies: [{ type: 'Percent', value: 25, periodSeconds: 300 }],
	},
};

/** Returns the autoscaler of a group, if it needs one. KEDA makes its own HorizontalPodAutoscaler, so never both. */
export function scalingOf(placed: Placed): readonly object[] {
	const { release, group } = placed;
	if (group.min === group.max) return [];
	const scaleTargetRef = {
		apiVersion: 'apps/v1',
		kind: workloadKind(placed),
		name: hostOf(release, group),
	};
	// A busy event loop uses about a core. A utilization would be relative to the smaller request.
	const averageValue = millicores(group.busy * group.cpus);
	if (group.waitingSeconds === undefined) {
		const cpu = { name: 'cpu', target: { type: 'AverageValue', averageValue } };
		const spec = {
			scaleTargetRef,
			minReplicas: group.min,
			maxReplicas: group.max,
			behavior,
			metrics: [{ type: 'Resource', resource: cpu }],
		};
		return [{ ...head('autoscaling/v2', 'HorizontalPodAutoscaler', placed), spec }];
	}
	const spec = {
		scaleTargetRef,
		minReplicaCount: group.min,
		maxReplicaCount: group.max,
		advanced: { horizontalPodAutoscalerConfig: { behavior } },
		triggers: [
			{ type: 'cpu', metricType: 'AverageValue', metadata: { value: averageValue } },
			waitingTrigger(placed),
		],
	};
	return [{ ...head('keda.sh/v1alpha1', 'ScaledObject', placed), spec }];
}

function waitingTrigger({ cluster, group }: Placed): object {
	const labels = `namespace="${cluster.namespace}",messaging_consumer_group_name=~"${group.services.join('|')}"`;
	return {
		type: 'prometheus',
		// An age is not shared among the pods.
		metricType: 'Value',
		metadata: {
			serverAddress: cluster.prometheus,
			query: `max(flotilla_events_oldest_age_seconds{${labels}})`,
			threshold: `${group.waitingSeconds}`,
			// Missing metrics are an error, during which no pod is removed.
			ignoreNullValues: 'false',
		},
	};
}
