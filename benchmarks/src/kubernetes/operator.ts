// The actions of an operator on the shop in the cluster. Each waits for its result, and throws if that is wrong.
import assert from 'node:assert/strict';
import type { MeshStatus } from '@flotilla/mesh';
import { execute, flotilla } from '../scaling/commands.ts';
import { PRINT_TOKEN, reportConsole } from './console.ts';
import { eventually, sh } from './shell.ts';

interface Pod {
	readonly metadata: { readonly name: string; readonly deletionTimestamp?: string };
	readonly spec: { readonly containers: readonly [{ readonly image: string }] };
	readonly status: {
		readonly containerStatuses?: readonly [
			{ readonly ready: boolean; readonly containerID: string; readonly restartCount: number },
		];
	};
}

/** The pods that run services or the gateway. */
const OF_APP = 'notin (migrate, mesh, console)';

const imageOf = (version: string): string => `localhost/shop:${version}`;

/** Generates the manifests, and rolls the first version out. @returns The URL of the gateway's Service. */
export async function deploy(config: string, storage: string, secrets: object): Promise<string> {
	await flotilla(
		`deploy kubernetes --config ${config} --storage ${storage} --image ${imageOf('1')} --out k8s`.split(
			' ',
		),
	);
	const literals = Object.entries(secrets).map(([key, value]) => `--from-literal ${key}=${value}`);
	await sh(`kubectl create secret generic shop ${literals.join(' ')}`);
	await rollOut('1');
	return `http://${await addressOf('shop')}:8080`;
}

/** Runs the generated script. @param serving The version that all pods must have afterwards. */
export async function rollOut(version: string, serving: string = version): Promise<void> {
	const isGood = version === serving;
	const { code, stdout, stderr } = await execute(['sh', 'k8s/rollout.sh', imageOf(version)], {
		TIMEOUT: isGood ? '5m' : '50s',
	});
	assert.equal(code, isGood ? 0 : 1, stdout + stderr);
	if (!isGood) assert.match(stderr, /The migration failed|Rolling back/);
	await eventually(async () => {
		for (const { metadata, spec } of await readyPods('!= migrate'))
			assert.equal(spec.containers[0].image, imageOf(serving), metadata.name);
	});
}

export async function scale(replicas: Readonly<Record<string, number>>): Promise<void> {
	for (const [group, count] of Object.entries(replicas))
		await sh(`kubectl scale deployment/shop-${group} --replicas ${count}`);
	for (const [group, count] of Object.entries(replicas)) await awaitPods(group, count);
}

export async function deletePod(group: string): Promise<void> {
	const pods = await eventually(() => readyPods(`= ${group}`));
	await sh(`kubectl delete pod ${pods[0]?.metadata.name}`);
	await awaitPods(group, pods.length);
}

/** Sends SIGKILL to the process of a pod, which the kubelet then restarts. */
export async function killPod(group: string): Promise<void> {
	const container = async () => (await readyPods(`= ${group}`))[0]?.status.containerStatuses?.[0];
	const { containerID, restartCount } = (await eventually(container)) ?? assert.fail();
	await sh(`ctr --namespace k8s.io tasks kill --signal KILL ${new URL(containerID).host}`);
	await eventually(async () => assert.equal((await container())?.restartCount, restartCount + 1));
}

export async function meshCommand(verb: 'status' | 'rotate'): Promise<MeshStatus> {
	const command = `node node_modules/flotilla/bin/flotilla.js mesh ${verb} --data /data/mesh --json`;
	return JSON.parse(await sh(`kubectl exec shop-mesh-0 -- ${command}`));
}

/** Waits until the mesh trusts only this authority. It must list exactly the current pods, and have denied nothing. */
export async function awaitRotation(authority: string | undefined): Promise<void> {
	await eventually(async () => {
		const published = await sh('kubectl get configmap shop-mesh --output yaml');
		assert.equal(published.match(/BEGIN CERTIFICATE/g)?.length, 1);
	}, 600_000);
	const { authorities, processes, calls } = await meshCommand('status');
	assert.deepEqual(
		authorities.map(({ id }) => id),
		[authority],
	);
	assert.equal(processes.length, (await readyPods(OF_APP)).length);
	assert.ok(calls.length > 0 && calls.every(({ denied }) => denied === 0), JSON.stringify(calls));
}

export async function checkConsole(): Promise<void> {
	const token = await sh(`kubectl exec shop-console-0 -- ${PRINT_TOKEN}`);
	const pods = (await readyPods(OF_APP)).map(({ metadata }) => metadata.name);
	await reportConsole(`http://${await addressOf('shop-console')}:4318`, token, pods);
}

function addressOf(service: string): Promise<string> {
	return sh(`kubectl get service ${service} --output 'jsonpath={.spec.clusterIP}'`);
}

function awaitPods(group: string, count: number): Promise<void> {
	return eventually(async () => assert.equal((await readyPods(`= ${group}`)).length, count));
}

/** Returns the pods whose group meets a condition. Throws if one is starting or stopping. */
async function readyPods(condition: string): Promise<readonly Pod[]> {
	const { items }: { items: readonly Pod[] } = JSON.parse(
		await sh(`kubectl get pods --selector 'app.kubernetes.io/name ${condition}' --output json`),
	);
	for (const { metadata, status } of items) {
		const isReady = status.containerStatuses?.[0].ready && !metadata.deletionTimestamp;
		assert.ok(isReady, `${metadata.name} is not ready.`);
	}
	return items;
}
