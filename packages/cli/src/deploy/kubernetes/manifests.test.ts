import assert from 'node:assert/strict';
import { test } from 'node:test';
import { externalService } from '@flotilla/gateway/external-service';
import { type MeshPolicy, mesh } from '@flotilla/mesh';
import { readConfig } from '@flotilla/server';
import { HTTPRoute } from '@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1/HTTPRoute';
import { ScaledObject } from '@kubernetes-models/keda/keda.sh/v1alpha1/ScaledObject';
import { app, contract, service } from 'flotilla';
import type { IContainer } from 'kubernetes-models/v1/Container';
import { parse, parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { composeFiles } from '../compose.ts';
import type { Release } from '../release.ts';
import { APART, releaseOn } from '../testing-release.ts';
import { kubernetesFiles } from './manifests.ts';

function objectsOf(release: Release, policy?: MeshPolicy) {
	const cluster = {
		namespace: 'no',
		gateway: 'in/public',
		hostname: 'shop.example',
		consoleTls: 'certificate',
		prometheus: 'http://p.monitoring',
	};
	return Object.entries(kubernetesFiles(release, { ...cluster, mesh: policy }))
		.flatMap(([name, text]) =>
			name.endsWith('.yaml') ? [...parseAllDocuments(text, { version: '1.1' })] : [],
		)
		.map((document) => document.toJS());
}

const scaled = releaseOn('postgres', {
	...APART,
	orders: { serve: ['orders'], instances: [2, 6], waitingSeconds: 5 },
});
const inMesh = {
	...releaseOn('sqlite', {
		gateway: { serve: [] },
		back: { serve: ['orders', 'users', 'prices'] },
	}),
	mesh: mesh({ domain: 'shop.internal', allow: [] }),
};
const words = app('texts', [
	externalService(contract('words', { version: 1 }), { image: 'words:1' }),
]);
const external = releaseOn(
	'postgres',
	{ gateway: { serve: [] }, back: { serve: ['words'], instances: 3 } },
	words,
);
const all = [
	external,
	inMesh,
	scaled,
	releaseOn('sqlite', APART),
	releaseOn('sqlite'),
	releaseOn('replicated'),
].flatMap((one) => objectsOf(one));
const workloads = all.filter(({ spec }) => spec?.template);

test('every manifest matches its published schema', async () => {
	const extensions: Readonly<Record<string, unknown>> = { HTTPRoute, ScaledObject };
	for (const object of all) {
		const { apiVersion, kind } = object;
		const Model =
			extensions[kind] ?? (await import(`kubernetes-models/${apiVersion}/${kind}`))[kind];
		assert.equal(Model.apiVersion, apiVersion);
		new Model(object).validate();
		assert.throws(() => new Model({ ...object, metadata: { name: 7 } }).validate());
	}
	assert.equal(new Set(all.map(({ kind }) => kind)).size, 14);
});

test('the image of an external service runs beside each instance, and shares only a token with it', () => {
	const pods = objectsOf(external).filter(({ kind }) => kind === 'Deployment');
	const [gateway, back] = ['gateway', 'back'].map((name) =>
		pods.map(({ spec }) => spec.template.spec).find((pod) => pod.serviceAccountName === name),
	);
	assert.doesNotMatch(JSON.stringify(gateway), /words-server|WORDS_/);
	const variablesOf = ({ env = [] }: IContainer) =>
		Object.fromEntries(env.map(({ name, value, valueFrom }) => [name, value ?? valueFrom]));
	const [sidecar, server] = [back.containers[0], back.initContainers[0]].map(variablesOf);
	assert.equal(sidecar?.WORDS_URL, `http://127.0.0.1:${server?.PORT}`);
	assert.equal(server?.SIDECAR_URL, `http://${sidecar?.WORDS_LISTEN}`);
	assert.deepEqual(server?.SIDECAR_TOKEN, { secretKeyRef: { name: 'texts', key: 'WORDS_TOKEN' } });
	assert.deepEqual(sidecar?.WORDS_TOKEN, server?.SIDECAR_TOKEN);
	assert.doesNotMatch(
		JSON.stringify(back.initContainers),
		/FLOTILLA_|"secretRef":\{"name":"texts"/,
	);

	const { services } = parse(composeFiles(external)['compose.yaml'] as string);
	assert.partialDeepStrictEqual(services, {
		'texts-back': {
			environment: { WORDS_URL: 'http://texts-words-server:8100', WORDS_LISTEN: '0.0.0.0:8102' },
		},
		'texts-words-server': {
			image: 'words:1',
			environment: { PORT: '8100', SIDECAR_URL: 'http://texts-back:8102' },
			deploy: { replicas: 3 },
		},
	});
	assert.doesNotMatch(JSON.stringify(services['texts-words-server']), /FLOTILLA_|"\.env"/);
	const threaded = { all: { cpus: 2 } };
	assert.throws(() => releaseOn('postgres', threaded, words), /only one sidecar/);
});

test('pods request fractions of a core, and scale by their use of whole ones', () => {
	const requesting = (requestedCores: number) =>
		objectsOf(
			releaseOn('postgres', {
				...APART,
				gateway: { serve: [], instances: [2, 4], requestedCores },
			}),
		);
	const objects = requesting(0.05);
	const requests = objects
		.filter(({ kind }) => kind === 'Deployment')
		.map(({ spec }) => spec.template.spec.containers[0].resources.requests.cpu);
	assert.deepEqual(requests, ['250m', '250m', '500m', '50m']);
	const { spec } = objects.find(({ kind }) => kind === 'HorizontalPodAutoscaler');
	assert.deepEqual(spec.metrics[0].resource.target, { type: 'AverageValue', averageValue: '600m' });
	assert.throws(() => requesting(3), /gateway.requestedCores: 3 is above `cpus`/);
});

test('every pod has requests, limits and probes, and no root', () => {
	for (const { kind, spec } of workloads) {
		const { securityContext, containers, terminationGracePeriodSeconds } = spec.template.spec;
		const one: IContainer = containers[0];
		assert.ok(securityContext.runAsNonRoot && one.securityContext?.readOnlyRootFilesystem);
		for (const bound of [one.resources?.requests, one.resources?.limits])
			assert.ok(bound?.cpu && bound.memory);
		if (kind === 'Job') continue;
		for (const probe of [one.startupProbe, one.livenessProbe, one.readinessProbe]) {
			assert.equal(probe?.httpGet?.port, 'operations');
		}
		assert.ok(terminationGracePeriodSeconds > 40);
		if (kind === 'Deployment') assert.equal(spec.strategy.rollingUpdate.maxUnavailable, 0);
	}
});

test('a process accepts the variables of its pod', async () => {
	for (const { metadata, spec } of workloads) {
		const { env = [] }: IContainer = spec.template.spec.containers[0];
		const filled = env.flatMap(({ name, value }) =>
			value
				? [
						[
							name,
							value.replace('$(POD_IP)', '10.0.0.4').replace('$(POD_NAME)', `${metadata.name}-0`),
						],
					]
				: [],
		);
		const environment = Object.fromEntries(filled);
		await readConfig({}, { environment });
	}
});

test('embedded data gets a StatefulSet, and bounds get one autoscaler instead of a number', () => {
	const shapeOf = (release: Release, name: string): string =>
		objectsOf(release)
			.filter(
				({ metadata, spec }) => metadata.name === name && (spec?.template || spec?.scaleTargetRef),
			)
			.flatMap(({ kind, spec }) => [kind, spec.replicas ?? []].flat())
			.join(' ');
	assert.equal(shapeOf(scaled, 'shop-gateway'), 'Deployment HorizontalPodAutoscaler');
	assert.equal(shapeOf(scaled, 'shop-orders'), 'Deployment ScaledObject');
	assert.equal(shapeOf(releaseOn('sqlite', APART), 'shop-orders'), 'StatefulSet 1');
	assert.equal(shapeOf(releaseOn('sqlite', APART), 'shop-prices'), 'Deployment 1');
	assert.equal(shapeOf(releaseOn('replicated'), 'shop-app'), 'StatefulSet 3');
});

test('the rules of a mesh decide which pods reach a process', () => {
	const allow = [
		{ from: 'gateway', to: 'orders' },
		{ from: 'orders', to: 'prices' },
	];
	const reaching = (name: string, enforce = true): string => {
		const objects = objectsOf(scaled, mesh({ domain: 'shop.internal', allow, enforce }));
		const policy = objects.find(
			({ kind, metadata }) => kind === 'NetworkPolicy' && metadata.name === name,
		);
		const from: { podSelector: { matchLabels: object } }[] = policy.spec.ingress[0].from;
		const isSelected = (labels: Record<string, string>): boolean =>
			from.some(({ podSelector }) =>
				Object.entries(podSelector.matchLabels).every(([key, value]) => labels[key] === value),
			);
		return objects
			.filter(
				({ kind, spec }) => kind === 'Deployment' && isSelected(spec.template.metadata.labels),
			)
			.map(({ metadata }) => metadata.name)
			.join(' ');
	};
	assert.equal(reaching('shop-prices'), 'shop-orders shop-prices');
	assert.equal(reaching('shop-orders'), 'shop-orders shop-prices shop-gateway');
	assert.equal(reaching('shop-users'), 'shop-users');
	assert.equal(reaching('shop-users', false), 'shop-orders shop-users shop-prices shop-gateway');
});

test('pods and console find each other by Services, unless telemetry is configured otherwise', () => {
	const targetOf = (release: Release, from: string, variable: string): string | undefined => {
		const objects = objectsOf(release);
		const { spec } = objects.find((one) => one.metadata.name === from && one.spec?.template);
		const { env = [] }: IContainer = spec.template.spec.containers[0];
		const host = env.find(({ name }) => name === variable)?.value?.match(/([\w-]+):\d/)?.[1];
		const found = objects.find(
			({ kind, metadata }) => kind === 'Service' && metadata.name === host,
		);
		return found?.spec.selector['app.kubernetes.io/name'];
	};
	assert.equal(targetOf(scaled, 'shop-orders', 'FLOTILLA_TELEMETRY'), 'console');
	assert.equal(targetOf(scaled, 'shop-gateway', 'FLOTILLA_ADMIN_GATEWAYS'), 'gateway');
	assert.equal(targetOf(scaled, 'shop-console', 'FLOTILLA_ADMIN_ADDRESS'), 'gateway');
	assert.equal(targetOf(releaseOn('replicated'), 'shop-console', 'FLOTILLA_ADMIN_ADDRESS'), 'app');
	const configured = { ...scaled, telemetry: 'configured' } as const;
	assert.equal(targetOf(configured, 'shop-orders', 'FLOTILLA_TELEMETRY'), undefined);
	assert.doesNotMatch(JSON.stringify(objectsOf({ ...scaled, telemetry: 'off' })), /console/);
});

test('a pod joins with an account, a token and authorities that the control plane knows', () => {
	const objects = objectsOf(inMesh);
	const podOf = (name: string) =>
		objects.find(({ metadata, spec }) => metadata.name === name && spec?.template).spec.template
			.spec;
	const { command } = podOf('shop-mesh').containers[0];
	const { serviceAccountName, volumes, containers } = podOf('shop-back');
	const [token, authorities] = volumes.at(-1).projected.sources;
	assert.ok(command.includes(`--account=${serviceAccountName}=orders,users,prices`));
	assert.ok(command.includes(`--config-map=${authorities.configMap.name}`));
	assert.ok(command.includes('--no-admin-token'));
	assert.equal(token.serviceAccountToken.audience, 'shop.internal');
	assert.partialDeepStrictEqual(containers[0].env, [
		{ name: 'FLOTILLA_MESH', value: 'https://shop-mesh:7401' },
	]);
	assert.doesNotMatch(JSON.stringify(objects), /FLOTILLA_FLEET_TOKEN|FLOTILLA_REGISTRY/);
});

test('only gateways and the console get the operator token, although all read the same secrets', () => {
	for (const release of [inMesh, scaled, releaseOn('sqlite', APART)]) {
		const holders = objectsOf(release)
			.filter(({ spec }) => spec?.template)
			.filter(({ spec }) => {
				const { env = [] }: IContainer = spec.template.spec.containers[0];
				return env.findLast(({ name }) => name === 'FLOTILLA_ADMIN_TOKEN')?.value !== '';
			})
			.map(({ metadata }) => metadata.name);
		assert.deepEqual(holders.toSorted(), ['shop-console', 'shop-gateway']);
	}
	const { services } = parse(composeFiles(scaled)['compose.yaml'] ?? '');
	const holders = Object.keys(services).filter(
		(name) => services[name].environment.FLOTILLA_ADMIN_TOKEN !== '',
	);
	assert.deepEqual(holders.toSorted(), ['shop-console', 'shop-gateway']);
});

test('an app with secret fields does not start without the encryption key', () => {
	const create = { output: z.object({ key: z.string() }), secret: ['key'] };
	const Keys = contract('keys', { version: 1, commands: { create } });
	const keys = service(Keys, { migrations: [] }, () => ({
		commands: { create: () => ({ key: 'a' }) },
	}));
	const release = releaseOn('postgres', undefined, app('shop', [keys]));
	assert.match(composeFiles(release)['compose.yaml'] ?? '', /FLOTILLA_ENCRYPTION_KEY:\?/);
	assert.match(JSON.stringify(objectsOf(release)), /"key":"FLOTILLA_ENCRYPTION_KEY"/);
	assert.doesNotMatch(JSON.stringify(objectsOf(scaled)), /FLOTILLA_ENCRYPTION_KEY/);
});

test('with a configured receiver of alerts, the console does not start without its URL', () => {
	for (const hasAlertWebhook of [true, false]) {
		const release = { ...scaled, hasAlertWebhook };
		const pod = objectsOf(release).find(
			({ metadata, spec }) => metadata.name === 'shop-console' && spec?.template,
		);
		const { env = [] }: IContainer = pod?.spec.template.spec.containers[0] ?? {};
		const webhook = env.find(({ name }) => name === 'FLOTILLA_ALERT_WEBHOOK');
		assert.equal(webhook?.valueFrom?.secretKeyRef?.optional, !hasAlertWebhook);
		const { services } = parse(composeFiles(release)['compose.yaml'] ?? '');
		const { FLOTILLA_ALERT_WEBHOOK } = services['shop-console'].environment;
		assert.equal(FLOTILLA_ALERT_WEBHOOK.includes(':?'), hasAlertWebhook);
	}
});

test('in a mesh the console has its authorities, and no token with which it could join', () => {
	const pod = objectsOf(inMesh).find(
		({ metadata, spec }) => metadata.name === 'shop-console' && spec?.template,
	).spec.template.spec;
	const { env = [], volumeMounts = [] }: IContainer = pod.containers[0];
	const file = env.find(({ name }) => name === 'FLOTILLA_MESH_AUTHORITIES')?.value;
	const { configMap } = pod.volumes.find(({ name }: { name: string }) => name === 'mesh');
	const mount = volumeMounts.find(({ name }) => name === 'mesh');
	assert.equal(file, `${mount?.mountPath}/${configMap.items[0].path}`);
	assert.doesNotMatch(JSON.stringify(pod), /serviceAccountToken/);
});
