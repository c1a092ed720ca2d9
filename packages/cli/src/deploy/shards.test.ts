import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readConfig } from '@flotilla/server';
import { groupsOf, type Reject } from '@flotilla/server/project';
import { app, contract, service } from 'flotilla';
import { byTenant } from 'flotilla/shards';
import { parse, parseAllDocuments } from 'yaml';
import { composeFiles } from './compose.ts';
import { kubernetesFiles } from './kubernetes/manifests.ts';
import { type Release, releaseOf } from './release.ts';

const shop = app('shop', [
	service(contract('orders', { version: 1 }), { migrations: [], sharded: byTenant() }, () => ({})),
	service(contract('users', { version: 1 }), { migrations: [] }, () => ({})),
]);
const reject: Reject = (_, problem) => assert.fail(problem);
const settings = await readConfig({ shards: { 2: {}, 3: {} } }, { environment: {} });
const apart = groupsOf(
	shop,
	{ gateway: { serve: [] }, back: { serve: ['orders', 'users'] } },
	reject,
);

function releaseWith(groups: typeof apart | undefined, storage?: 'sqlite'): Release {
	return releaseOf(
		{ app: shop, settings, groups, reject },
		{ storage, image: 'shop:1', arguments: [] },
	);
}

test('each shard gets containers with its sharded services and its URL', () => {
	const { services } = parse(composeFiles(releaseWith(apart))['compose.yaml'] as string);
	const described = (name: string) => {
		const { FLOTILLA_SERVE, FLOTILLA_SHARD, ...others } = services[name].environment;
		return [
			FLOTILLA_SERVE,
			FLOTILLA_SHARD,
			...Object.keys(others).filter((key) => key.includes('SHARD')),
		];
	};
	assert.deepEqual(['shop-back', 'shop-back-shard3', 'migrate'].map(described), [
		['orders,users', '1'],
		['orders', '3', 'FLOTILLA_SHARD_3_DATABASE'],
		[undefined, undefined, 'FLOTILLA_SHARD_2_DATABASE', 'FLOTILLA_SHARD_3_DATABASE'],
	]);
	assert.deepEqual(services['shop-back-shard3'].networks.default.aliases, ['shop-back']);
	assert.throws(() => releaseWith(apart, 'sqlite'), /`shards` contradicts --storage sqlite/);
});

test('one name lists the pods of all shards, and that of a gateway only gateways', () => {
	const podsOf = (release: Release, name: string) => {
		const cluster = { namespace: 'shop', gateway: 'in', prometheus: 'http://p.m', mesh: undefined };
		const objects = Object.entries(kubernetesFiles(release, cluster))
			.flatMap(([file, text]) => (file.endsWith('.yaml') ? [...parseAllDocuments(text)] : []))
			.map((document) => document.toJS());
		const { spec } = objects.find((one) => one.kind === 'Service' && one.metadata.name === name);
		const isSelected = (labels: Record<string, string>) =>
			Object.entries(spec.selector).every(([key, value]) => labels[key] === value);
		return objects
			.filter((one) => one.kind === 'Deployment' && isSelected(one.spec.template.metadata.labels))
			.map(({ metadata }) => metadata.name);
	};
	const [parts, whole] = [releaseWith(apart), releaseWith(undefined)];
	assert.deepEqual(podsOf(parts, 'shop-back'), [
		'shop-back',
		'shop-back-shard2',
		'shop-back-shard3',
	]);
	assert.deepEqual(podsOf(whole, 'shop-app-shards'), [
		'shop-app-shard2',
		'shop-app-shard3',
		'shop-app',
	]);
	assert.deepEqual(podsOf(whole, 'shop-app'), ['shop-app']);
});
