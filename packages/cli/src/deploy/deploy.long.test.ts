import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { parse } from 'yaml';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import { argumentsOf } from './arguments.ts';
import { composeFiles } from './compose.ts';
import { type Files, syncFiles } from './files.ts';
import { githubFiles } from './github.ts';
import { kubernetesFiles } from './kubernetes/manifests.ts';
import { systemdFiles } from './systemd.ts';
import { APART, releaseOn } from './testing-release.ts';

const WITHOUT_PROXIES = ['deploy', 'kubernetes', '--image', 'shop:1', '--out', 'k8s'];
const KUBERNETES = [...WITHOUT_PROXIES, '--trusted-proxies', '10.0.0.0/8, fd00::1'];
const CLUSTER = { namespace: 'a', gateway: 'a', prometheus: 'http://a.b', mesh: undefined };
const CONFIG = `// processes: { back: { instances: 1 } }
export default {
	processes: {
		gateway: { serve: [], instances: 2 },
		'back': {
			serve: ['counter'],
			instances: [2, 4],
		},
	},
};`;

test('a mesh that the files would drop is rejected, and nothing is written', () =>
	inDirectory(
		{ 'flotilla.config.ts': "export default { mesh: { url: 'https://mesh.example' } };" },
		async (directory) => {
			const { code, stderr } = await flotilla(directory, ...KUBERNETES);
			assert.equal(code, 2);
			assert.match(stderr, /A mesh is configured, but the files for kubernetes would not join it/);
			assert.ok(!existsSync(join(directory, 'k8s')));
		},
	));

test('a policy gets a control plane on Kubernetes; Compose and a wrong name are rejected', () => {
	const allowing = (to: string): string =>
		`export default { mesh: { policy: { domain: 'a.internal', allow: [{ from: 'gateway', to: '${to}' }] } } };`;
	const files = { 'flotilla.config.ts': allowing('counter'), 'wrong.ts': allowing('countr') };
	return inDirectory(files, async (directory) => {
		for (const [args, expected] of [
			[KUBERNETES.with(1, 'compose'), /Compose gives a container no identity/],
			[[...KUBERNETES, '--config', 'wrong.ts'], /Did you mean 'counter'/],
		] as const) {
			const { code, stderr } = await flotilla(directory, ...args);
			assert.deepEqual([code, existsSync(join(directory, 'k8s'))], [2, false]);
			assert.match(stderr, expected);
		}
		assert.equal((await flotilla(directory, ...KUBERNETES)).code, 0);
		assert.match(readFileSync(join(directory, 'k8s/mesh.yaml'), 'utf8'), /=app=gateway,counter/);
		assert.match((await flotilla(directory, 'mesh', 'export', 'consul')).stdout, /"counter"/);
	});
});

test('a release needs the engine that a service declares', () => {
	const options = { migrations: [], database: { dialect: 'postgres' } } as const;
	const shop = app('shop', [service(contract('orders', { version: 1 }), options, () => ({}))]);
	assert.throws(() => releaseOn('sqlite', undefined, shop), /Use --storage postgres/);
	assert.equal(releaseOn('postgres', undefined, shop).storage, 'postgres');
});

test('processes that cannot run are rejected', () => {
	const orders = (more: object) => ({ orders: { serve: ['orders'], ...more } });
	for (const [change, expected] of [
		[orders({ serve: ['order'] }), /orders.serve: .* no service 'order'. Did you mean 'orders'/],
		[orders({ serve: [] }), /No process serves 'orders'/],
		[orders({ instances: [3, 2] }), /orders.instances: The minimum 3 is above the maximum 2/],
		[orders({ cpus: 2 }), /orders.cpus: .* PostgreSQL .* replicated databases/],
		[{ prices: { serve: ['prices'], instances: 2 } }, /prices.instances: .* PostgreSQL/],
		[{ again: { serve: ['orders'] } }, /again: 'orders' serves 'orders' already/],
		[{ gateway: { serve: [], waitingSeconds: 5 } }, /No event waits for a gateway/],
		[{ front: { serve: [] } }, /front: 'gateway' has the gateway already/],
		[{ myGateway: { serve: [] } }, /myGateway: Kubernetes does not take/],
		[{ ['a'.repeat(48)]: { serve: [] } }, /Kubernetes does not take/],
	] as const) {
		assert.throws(() => releaseOn('sqlite', { ...APART, ...change }), expected);
	}
	assert.throws(
		() => releaseOn('sqlite', { all: { serve: ['orders', 'users', 'prices'] } }),
		/No process has the gateway/,
	);
	assert.throws(() => releaseOn('replicated', APART), /runs the whole app/);
	assert.throws(() => releaseOn('replicated', { app: { instances: [3, 5] } }), /3, 5 or 7/);
});

test('up and deploy reject two instances on SQLite with the line of the file, and write nothing', () =>
	inDirectory({ 'flotilla.config.ts': CONFIG }, async (directory) => {
		for (const args of [['up'], KUBERNETES]) {
			const { code, stderr } = await flotilla(directory, ...args);
			assert.equal(code, 2);
			assert.match(
				stderr,
				/flotilla.config.ts:7: processes.back.instances: .* PostgreSQL .* replicated/,
			);
		}
		assert.ok(!existsSync(join(directory, 'k8s')) && !existsSync(join(directory, '.flotilla')));
	}));

test('deploy warns if the most instances need more connections than the server allows', () => {
	const config = CONFIG.replace('[2, 4]', '[2, 9]');
	return inDirectory({ 'flotilla.config.ts': config }, async (directory) => {
		const { code, stderr } = await flotilla(directory, ...KUBERNETES, '--storage', 'postgres');
		assert.equal(code, 0);
		// Nine instances with a database of 11 connections, and eleven processes with 3 for the registry.
		assert.match(stderr, /may open 132 connections to .* which allows 97/);
	});
});

test('two runs make the same files, without secrets, and --check finds a change', () => {
	const secrets =
		"databases: 'postgres://a:hunter2@db/a', transport: { token: 'hunter2-hunter2-hunter2' },";
	return inDirectory(
		{ 'flotilla.config.ts': CONFIG.replace('default {', `$& ${secrets}`) },
		async (directory) => {
			assert.equal((await flotilla(directory, ...KUBERNETES)).code, 0);
			const files = globSync(join(directory, 'k8s/**/*.*'));
			assert.equal(files.length, 5);
			for (const file of files) assert.doesNotMatch(readFileSync(file, 'utf8'), /hunter2/);
			assert.equal((await flotilla(directory, ...KUBERNETES, '--check')).code, 0);
			appendFileSync(join(directory, 'k8s/migrate.yaml'), '# changed\n');
			const { code, stdout } = await flotilla(directory, ...KUBERNETES, '--check');
			assert.equal(code, 1);
			assert.match(stdout, /^stale +k8s.migrate.yaml$/m);
		},
	);
});

test('manifests with a route require valid trusted proxies, and pass them to the gateway', () =>
	inDirectory({}, async (directory) => {
		for (const [more, expected] of [
			[[], /trustedProxies is not set.* FLOTILLA_TRUSTED_PROXIES/],
			[['--trusted-proxies', '10.0.0.0/'], /--trusted-proxies: expected an address or a subnet/],
		] as const) {
			const { code, stderr } = await flotilla(directory, ...WITHOUT_PROXIES, ...more);
			assert.deepEqual([code, existsSync(join(directory, 'k8s'))], [2, false]);
			assert.match(stderr, expected);
		}
		assert.equal((await flotilla(directory, ...KUBERNETES)).code, 0);
		assert.match(
			readFileSync(join(directory, 'k8s/processes/app.yaml'), 'utf8'),
			/FLOTILLA_TRUSTED_PROXIES\s+value: "?10.0.0.0\/8,fd00::1/,
		);
		const release = { ...releaseOn('sqlite'), trustedProxies: ['10.0.0.1'] };
		for (const files of [composeFiles(release), systemdFiles(release)]) {
			assert.match(Object.values(files).join(), /FLOTILLA_TRUSTED_PROXIES\W+10.0.0.1/);
		}
	}));

test('the file of a former process is removed, and files of the user and of other apps stay', () =>
	inDirectory({ 'own.yaml': 'own' }, async (out) => {
		const sync = (files: Files, check = false, app = 'shop') =>
			syncFiles(files, { out, target: 'kubernetes', app, check }).map(({ state }) => state);
		sync({ 'a.yaml': 'a', 'processes/b.yaml': 'b' });
		assert.deepEqual(sync({}, false, 'other'), []);
		assert.throws(() => sync({ 'c.yaml': 'c', 'a.yaml': 'a' }, false, 'other'), /another app/);
		writeFileSync(join(out, 'a.yaml'), 'changed');
		assert.deepEqual(sync({ 'a.yaml': 'a' }, true), ['yours', 'stale']);
		assert.deepEqual(sync({ 'a.yaml': 'a' }), ['yours', 'removed']);
		assert.deepEqual(globSync('**/*.yaml', { cwd: out }).sort(), ['a.yaml', 'own.yaml']);
		assert.equal(readFileSync(join(out, 'a.yaml'), 'utf8'), 'changed');
	}));

test('on SQLite, the registry of Compose names its services, and databases have volumes', () => {
	const files = composeFiles(releaseOn('sqlite', APART));
	const { services, volumes } = parse(files['compose.yaml'] ?? '');
	const { prices } = JSON.parse(files['shop.generated-registry.json'] ?? '');
	assert.equal(services[prices[1].host].environment.FLOTILLA_SERVE, 'prices');
	assert.deepEqual(Object.keys(volumes), ['orders-data', 'users-data', 'console-data']);
});

test('on PostgreSQL, nothing starts before the migrations and checks have passed', () => {
	const release = releaseOn('postgres', APART);
	const { services } = parse(composeFiles(release)['compose.yaml'] ?? '');
	assert.equal(
		services['shop-orders'].depends_on.migrate.condition,
		'service_completed_successfully',
	);
	assert.match(
		systemdFiles(release)['shop.service'] ?? '',
		/^ExecStartPre=.* migrate$.*^ExecStart=.* up$/ms,
	);
	assert.equal(parse(githubFiles(release)['deploy.yaml'] ?? '').jobs.deploy.needs, 'check');
});

test('each instance with CRDTs gets a lasting volume, also on PostgreSQL', () => {
	const visits = service(contract('visits', { version: 1 }), { uses: [crdts] }, ({ crdt }) => {
		crdt('views', counter);
		return {};
	});
	const shop = app('shop', [visits]);
	const processes = { gateway: { serve: [] }, visits: { serve: ['visits'], instances: [2, 4] } };
	const release = releaseOn('postgres', processes, shop);
	const manifests = kubernetesFiles(release, CLUSTER)['processes/visits.yaml'] ?? '';
	assert.match(manifests, /volumeClaimTemplates/);
	assert.doesNotMatch(manifests, /Deployment/);
	const { volumes, deploy } = parse(composeFiles(release)['compose.yaml'] ?? '').services[
		'shop-visits'
	];
	assert.deepEqual([volumes, deploy.replicas], [['visits-data:/data'], 1]);
	const whole = { all: { instances: 2, crdts: true } };
	assert.equal(releaseOn('postgres', whole).groups[0]?.max, 2);
	const stateless = app('prices', [service(contract('prices', { version: 1 }), () => ({}))]);
	assert.throws(() => releaseOn('sqlite', whole, stateless), /CRDTs would differ/);
});

test('a configuration is named from the root of its package, by a path that no reader expands', () =>
	inDirectory({ 'package.json': '{}', 'src/live.ts': '' }, async (root) => {
		const directory = join(root, 'src');
		const naming = (name: string) =>
			argumentsOf({ directory, module: undefined }, join(directory, name));
		assert.deepEqual(naming('live.ts'), ['--config', 'src/live.ts']);
		for (const name of ['../../a.ts', 'a\nExecStartPre=+id', '%h.ts', '$(FLOTILLA_DATABASE)']) {
			assert.throws(() => naming(name), /cannot be deployed/);
		}
	}));

test('the script of a rollout passes no commands to sed', {
	skip: process.platform === 'win32',
}, () => {
	const input = kubernetesFiles(releaseOn('sqlite'), CLUSTER)['rollout.sh'] ?? '';
	const statusOf = (image: string) =>
		spawnSync('sh', ['-s', image], { input: `kubectl() { exit 7; }\n${input}` }).status;
	assert.deepEqual(['a:1|;e id #', 'a:latest', 'r.example/a-b:1'].map(statusOf), [2, 2, 7]);
});
