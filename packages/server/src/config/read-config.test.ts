import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import type { GatewayOptions } from '@flotilla/gateway';
import { gatewayLimitTable } from '@flotilla/gateway/limits';
import { isFlotillaError } from 'flotilla';
import { limitTable } from 'flotilla/internal';
import type { RunOptions } from 'flotilla/run';
import type { Config } from './config.ts';
import { gatewayLimitsOf, runLimitsOf } from './limits.ts';
import { type ConfigSources, readConfig } from './read-config.ts';
import { limitOptions, schema } from './schema.ts';
import { leavesOf } from './value-types.ts';

/** Reads a configuration of any shape, and ignores the environment of the test. */
function read(config: unknown, sources: ConfigSources = {}): ReturnType<typeof readConfig> {
	return readConfig(config as Config, { environment: {}, ...sources });
}

async function problemsOf(config: unknown, sources?: ConfigSources): Promise<string> {
	const error = await read(config, sources).then(
		() => assert.fail('the configuration was accepted'),
		(reason: unknown) => reason,
	);
	assert.ok(isFlotillaError(error, 'FLOTILLA_CONFIGURATION'), String(error));
	return error.message;
}

function configFile(text: string): Disposable & { readonly file: string; readonly path: string } {
	const directory = mkdtempDisposableSync(join(tmpdir(), 'config-'));
	const file = join(directory.path, 'flotilla.config.mjs');
	writeFileSync(file, `export default ${text};`);
	return { file, path: directory.path, [Symbol.dispose]: () => directory.remove() };
}

test('every option of run() and gateway() is a key of the configuration, with the same type', () => {
	// Compiles only if that holds. `host` of run() is the simulator's; serve() binds the listener, hashes the code and joins the mesh itself.
	type Wanted = Omit<
		RunOptions,
		'host' | 'limits' | 'transport' | 'codeVersion' | 'operationsTls'
	> &
		Omit<GatewayOptions, 'listener' | 'limits' | 'tls'>;
	const keys = (key: keyof Wanted): keyof Config => key;
	const values = (options: Wanted): Config => options;
	type Transport = Omit<NonNullable<RunOptions['transport']>, 'mesh'>;
	const transportKeys = (key: keyof Transport): keyof NonNullable<Config['transport']> => key;
	assert.ok([keys, values, transportKeys].every(Boolean));
});

test('no two keys share a variable or a flag, and only drainMs is a limit of both tables', () => {
	const names = [...leavesOf(schema).values()].flatMap(({ variable, flag }) => [variable, flag]);
	const given = names.filter((name) => name !== undefined);
	assert.equal(new Set(given).size, given.length);
	assert.deepEqual(
		Object.keys(gatewayLimitTable).filter((name) => name in limitTable),
		['drainMs'],
	);
});

test('without any source, keys have their defaults', async () => {
	assert.deepEqual(await read({ port: undefined, limits: {} }), {
		projectDir: process.cwd(),
		port: 8080,
		host: '127.0.0.1',
		docs: 'public',
		cpus: 1,
		logLevel: 'info',
	});
});

test('flags override variables, these the file, and that the object, key by key within a group', async () => {
	using made = configFile(
		"{ port: 2, host: 'file', logLevel: 'warn', transport: { zone: 'file', weight: 2 }, limits: { drainMs: 2, bodyBytes: 2048 } }",
	);
	const settings = await read(
		{ port: 1, title: 'object', logLevel: 'debug', limits: { drainMs: 1, jsonDepth: 9 } },
		{
			file: made.file,
			environment: {
				FLOTILLA_PORT: '3',
				FLOTILLA_HOST: 'variable',
				FLOTILLA_RELEASE: '42',
				FLOTILLA_LIMITS_DRAIN_MS: '3',
			},
			flags: { port: '4', zone: 'flag' },
		},
	);
	const { port, host, logLevel, title, transport, limits } = settings;
	assert.deepEqual([port, host, logLevel, title], [4, 'variable', 'warn', 'object']);
	assert.deepEqual(transport, { zone: 'flag', release: '42', weight: 2 });
	assert.deepEqual(limits, { drainMs: 3, bodyBytes: 2_048, jsonDepth: 9 });
});

test('variables are converted to lists, booleans and Infinity', async () => {
	const environment = {
		FLOTILLA_SERVE: 'orders, users',
		FLOTILLA_DOCS: 'false',
		FLOTILLA_OPERATIONS: 'false',
		FLOTILLA_LIMITS_EVENT_RETENTION_MS: 'Infinity',
	};
	const { serve, docs, operations, limits } = await read({}, { environment });
	assert.deepEqual([serve, docs, operations], [['orders', 'users'], false, false]);
	assert.deepEqual(limits, { eventRetentionMs: Infinity });
	assert.deepEqual((await read({}, { flags: { serve: 'none' } })).serve, []);
});

test('every limit can be set by its variable, reaches its owner, and is rejected beyond its range', async () => {
	const tables = [
		[limitTable, runLimitsOf],
		[gatewayLimitTable, gatewayLimitsOf],
	] as const;
	for (const [table, select] of tables) {
		for (const [name, { min, max, default: value }] of Object.entries(table)) {
			const variable = limitOptions[name]?.variable ?? '';
			const settings = await read({}, { environment: { [variable]: `${value}` } });
			assert.deepEqual(select(settings), { [name]: value });
			const range = `expected an integer from ${min} to ${max}.`;
			const low = await problemsOf({}, { environment: { [variable]: `${min - 1}` } });
			assert.ok(low.includes(`'limits.${name}' from ${variable}: ${range}`), low);
			if (max === Infinity) continue;
			const high = await problemsOf({ limits: { [name]: max + 1 } });
			assert.ok(high.includes(`'limits.${name}' in serve(): ${range}`), high);
		}
	}
	assert.match(await problemsOf({ limits: { bodiesBytes: 1_024 } }), /bodyBytes .* bodiesBytes/);
});

test('an unknown key is rejected at any depth, with a suggestion', async () => {
	const cases: readonly (readonly [config: object, unknown: string, meant: string])[] = [
		[{ prot: 1 }, 'prot', 'port'],
		[{ prot: undefined }, 'prot', 'port'],
		[{ data: 'x' }, 'data', 'dataDir'],
		[{ database: 'x' }, 'database', 'databases'],
		[{ fleetToken: 'x' }, 'fleetToken', 'transport.token'],
		[{ bodyBytes: 1 }, 'bodyBytes', 'limits.bodyBytes'],
		[{ limits: { bodyByte: 1 } }, 'limits.bodyByte', 'limits.bodyBytes'],
		[{ limits: { toString: 1 } }, 'limits.toString', 'limits.'],
		[{ mesh: { tokn: 'x' } }, 'mesh.tokn', 'mesh.token'],
		[
			{ transport: { tls: { autority: 'x' } } },
			'transport.tls.autority',
			'transport.tls.authority',
		],
		[{ operations: { host: 'x', prot: 1 } }, 'operations.prot', 'operations.port'],
		[{ cors: { origin: [] } }, 'cors.origin', 'cors.origins'],
		[{ graphql: { link: [] } }, 'graphql.link', 'graphql.links'],
		[{ auth: { verify: () => {} } }, 'auth.verify', 'auth.verifier'],
		[{ pages: [{ at: '/', fallbak: 'x' }] }, 'pages.0.fallbak', 'pages.0.fallback'],
		[{ rates: [{ perSecond: 1 }] }, 'rates.0.perSecond', 'rates.0.perSeconds'],
		[{ policies: { a: { concurrent: 1 } } }, 'policies.a.concurrent', 'policies.a.concurrency'],
		[{ processes: { a: { instance: 1 } } }, 'processes.a.instance', 'processes.a.instances'],
	];
	for (const [config, unknown, meant] of cases) {
		const message = await problemsOf(config);
		assert.ok(
			message.includes(`'${unknown}' in serve() is unknown. Did you mean '${meant}`),
			message,
		);
	}
});

test('a variable that resembles a known one is rejected with a suggestion', async () => {
	const cases = {
		PROT: 'PORT',
		DATA_DIR: 'DATA',
		DATABASE_URL: 'DATABASE',
		DRAIN_MS: 'LIMITS_DRAIN_MS',
		LIMITS_BODYBYTES: 'LIMITS_BODY_BYTES',
		LIMITS_MAX_BODY_BYTES: 'LIMITS_BODY_BYTES',
		LIMITS_SOMETHING_NEW: 'LIMITS_',
	};
	for (const [name, meant] of Object.entries(cases)) {
		const message = await problemsOf({}, { environment: { [`FLOTILLA_${name}`]: '1' } });
		assert.ok(message.includes(`_${name} is unknown. Did you mean FLOTILLA_${meant}`), message);
	}
});

test('the variables of the commands and of this repository are not taken for mistakes', async () => {
	const page = readFileSync(new URL('../../../../tests/VARIABLES.md', import.meta.url), 'utf8');
	const names = [...page.matchAll(/^\| `(FLOTILLA_\w+)`/gm)].map(([, name = '']) => name);
	assert.ok(names.length > 3, 'the page lists them');
	const others = [
		'URL',
		'TOKEN',
		'RUN_ID',
		'TELEMETRY_TOKEN',
		'MESH_DIR',
		'ADMIN_ADDRESS',
		'NATS_SERVER',
	];
	const all = [...names, ...others.map((name) => `FLOTILLA_${name}`), 'PORT'];
	await read({}, { environment: Object.fromEntries(all.map((name) => [name, 'something'])) });
});

test('one error names every problem with its key, its source and the valid values', async () => {
	using made = configFile(
		"{ dataDir: 7, mesh: 'https://x', rates: [{ by: 'address', requests: 0 }], members: 'a=b:1' }",
	);
	const message = await problemsOf(
		{
			cors: { origins: ['https://a.example/path'] },
			databases: 'postgres://db',
			processes: { a: { instances: 0, busy: 60 }, b: { instances: [1, 101] } },
		},
		{
			file: made.file,
			environment: { FLOTILLA_LOG_LEVEL: 'loud', FLOTILLA_TLS_CERTIFICATE: 'a.pem' },
			flags: { port: '70000', trustedProxies: '10.0.0.0/8,nobody', prot: '1' },
		},
	);
	for (const part of [
		`'dataDir' in ${made.file}: expected the path of a directory.`,
		`'mesh' in ${made.file}: expected { policy, url, token,`,
		`'rates.0.requests' in ${made.file}: expected an integer from 1 to 1000000.`,
		`'rates.0.perSeconds' in ${made.file}: expected`,
		"'cors.origins.0' in serve(): expected an origin",
		"'logLevel' from FLOTILLA_LOG_LEVEL: expected 'debug', 'info', 'warn' or 'error'.",
		"'processes.a.instances' in serve(): expected an integer from 1 to 100, or [min, max].",
		"'processes.a.busy' in serve(): expected a number from 0.1 to 0.9.",
		"'processes.b.instances.1' in serve(): expected an integer from 1 to 100.",
		"'tls.privateKey' is missing",
		"'port' from --port: expected an integer from 0 to 65535.",
		"'trustedProxies.1' from --trusted-proxies: expected an address or a subnet",
		"The flag 'prot' is unknown",
		"either 'members' or 'databases'",
	]) {
		assert.ok(message.includes(part), `${part} is missing in: ${message}`);
	}
	const many = Object.fromEntries(Array.from({ length: 25 }, (_, index) => [`key${index}`, 1]));
	assert.match(await problemsOf(many), /'key19' .* Problems not listed: 5\./);
	assert.match(await problemsOf(['port']), /in serve\(\) must be an object/);
});

test('no error quotes a value', async () => {
	const secret = 'mysql://hunter2';
	for (const [key, { variable = 'FLOTILLA_PORT' }] of leavesOf(schema)) {
		const config = key
			.split('.')
			.reduceRight<unknown>((value, name) => ({ [name]: value }), secret);
		const environment = { [variable]: secret, FLOTILLA_FLEET_TOKN: secret };
		assert.doesNotMatch(await problemsOf(config, { environment }), /hunter2/, key);
	}
});

test('paths in the file are relative to it, and others to the working directory', async () => {
	using made = configFile(
		"{ app: 'a.ts', tls: { certificate: 'c.pem' }, pages: [{ at: '/', directory: 'p' }], transport: { registry: 'r.json' } }",
	);
	const environment = { FLOTILLA_CONFIG: made.file, FLOTILLA_TLS_PRIVATE_KEY: 'k.pem' };
	const { app, projectDir, dataDir, tls, pages, transport } = await read(
		{ dataDir: 'd' },
		{ environment },
	);
	assert.deepEqual(
		[app, projectDir, tls?.certificate, pages?.[0]?.directory, transport?.registry],
		['a.ts', '', 'c.pem', 'p', 'r.json'].map((name) => join(made.path, name)),
	);
	assert.deepEqual([dataDir, tls?.privateKey], [resolve('d'), resolve('k.pem')]);
});

test('a variable gives a shard its server, and keeps its other options', async () => {
	const environment = {
		FLOTILLA_SHARD: '3',
		FLOTILLA_SHARD_2_DATABASE: 'postgres://second/shop',
		FLOTILLA_SHARD_3_DATABASE: 'file:/run/third',
	};
	const { shard, shards } = await read({ shards: { 2: { reserved: true } } }, { environment });
	assert.equal(shard, 3);
	assert.deepEqual(shards, {
		2: { reserved: true, databases: 'postgres://second/shop' },
		3: { databases: 'file:/run/third' },
	});
	for (const [name, value, problem] of [
		['FLOTILLA_SHARD', '2', /'shard' is 2, which is not configured/],
		['FLOTILLA_SHARD_1_DATABASE', 'postgres://a/b', /Shard 1 is on the server of 'databases'/],
		['FLOTILLA_SHARD_02_DATABASE', 'postgres://a/b', /the numbers 1 to 1000/],
		['FLOTILLA_SHARD_2_DATABASE', 'mysql://a/b', /from FLOTILLA_SHARD_2_DATABASE: expected/],
		['FLOTILLA_DATABASE_2', 'postgres://a/b', /Did you mean FLOTILLA_SHARD_2_DATABASE/],
	] as const)
		assert.match(await problemsOf({}, { environment: { [name]: value } }), problem);
});
