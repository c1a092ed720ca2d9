import type { Host } from 'flotilla/engine';
import { BackgroundTask } from 'flotilla/feature';
import { meshLimits } from '../limits.ts';
import type { ControlState } from './control-state.ts';
import type { ControlStore } from './control-store.ts';
import type { KubernetesOptions } from './kubernetes.ts';
import { callApi } from './kubernetes-api.ts';

const AUTHORITIES_KEY = 'authorities.pem';

/** A Pod of the API v1. */
interface PodObject {
	readonly metadata: { readonly uid: string };
	readonly status: { readonly phase: string };
}

/** Keeps the authorities in their ConfigMap, and the roster free of pods that have ended. */
export function syncWithCluster(
	store: ControlStore,
	cluster: KubernetesOptions,
	{ clock, logs }: Host,
): AsyncDisposable {
	const tasks = new AsyncDisposableStack();
	const repeat = (message: string, run: () => Promise<void>): void => {
		const onError = (error: unknown): void =>
			logs.write({ timeMs: clock.wallMs(), level: 'warn', message, fields: { error: `${error}` } });
		const task = new BackgroundTask({ clock, run, onError, intervalMs: meshLimits.reportMs });
		tasks.adopt(task, () => task.close()).start(0);
	};
	const objects = `/api/v1/namespaces/${cluster.namespace}`;
	repeat('the control plane cannot read pods, so those that have ended delay a rotation', () =>
		removeEndedPods(store.state, (name) =>
			callApi(cluster, { method: 'GET', path: `${objects}/pods/${name}` }),
		),
	);
	if (cluster.configMap === undefined) return tasks;
	const path = `${objects}/configmaps/${cluster.configMap}`;
	repeat('the control plane cannot publish its authorities, which new pods need', async () => {
		const found = await callApi<{ data?: Record<string, string> }>(cluster, {
			method: 'GET',
			path,
		});
		const pem = store.snapshots.latest.authorities.join('');
		if (found?.data?.[AUTHORITIES_KEY] === pem) return;
		await callApi(cluster, { method: 'PATCH', path, body: { data: { [AUTHORITIES_KEY]: pem } } });
	});
	return tasks;
}

/** Removes the silent processes whose pods have ended. A pod that is only cut off stays. */
export async function removeEndedPods(
	state: ControlState,
	readPod: (name: string) => Promise<PodObject | undefined>,
): Promise<void> {
	const hasJoined = (uid: string) => state.stored.processes.some(({ pod }) => pod?.uid === uid);
	for (const { name, pod } of state.silent) {
		if (pod === undefined) continue;
		const found = await readPod(pod.name);
		const hasEnded =
			found === undefined ||
			['Succeeded', 'Failed'].includes(found.status.phase) ||
			// The next pod of a StatefulSet continues with the identity on its volume, unless it joins again.
			(found.metadata.uid !== pod.uid && hasJoined(found.metadata.uid));
		if (hasEnded && state.silent.some((one) => one.name === name)) state.remove(name);
	}
}
