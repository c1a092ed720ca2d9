// Runs a command beside real engines, which it installs when they are missing and stops afterwards.
//
//   node scripts/engines.mjs postgres chromium -- COMMAND ARGS...
//   node scripts/engines.mjs nginx      only installs it
//
// FLOTILLA_ENGINES: `auto` (default) runs COMMAND without an engine that cannot be had, `required`
// fails then, `found` installs nothing, `off` looks for none.

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
	chownSync,
	existsSync,
	globSync,
	mkdtempSync,
	openSync,
	readFileSync,
	rmSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { runCommand } from './run-command.mjs';

const READY_LIMIT_MS = 30_000;
const READY_POLL_MS = 50;
const NOBODY = 65_534;
/** The runtimes below a kubelet and below Compose, with their networks and DNS. */
const CONTAINER_PACKAGES = [
	'containerd',
	'runc',
	'containernetworking-plugins',
	'iptables',
	'iproute2',
	'catatonit',
	'podman',
	'netavark',
	'aardvark-dns',
];

const isRoot = process.getuid?.() === 0;
const root = fileURLToPath(new URL('..', import.meta.url));
const NEWEST_POSTGRES = join(isRoot ? '/opt/flotilla' : join(root, '.flotilla'), 'postgresql-18');
const say = (text) => console.error(`engines: ${text}`);

/**
 * `find` returns the path of an engine, `install` brings it. `start` returns the environment of the
 * command, `defaults` that other engines may replace, and, where something runs, how to stop it.
 */
const ENGINES = {
	postgres: {
		install: () => apt('postgresql'),
		find: () => findIn(globSync('/usr/lib/postgresql/*/bin').sort(), 'initdb'),
		start: startOldestPostgres,
		startContainer: startPostgresContainer,
	},
	'postgres-18': {
		// The server does not run as root, so it may be unable to read root's clone.
		...condaForge('postgresql=18', 'initdb', NEWEST_POSTGRES),
		find: () => [join(NEWEST_POSTGRES, 'bin/initdb')].find(existsSync),
		start: startProvidedPostgres,
	},
	chromium: {
		find() {
			const given = process.env.FLOTILLA_CHROMIUM;
			return given ? [given].find(existsSync) : findIn([], 'chromium-headless-shell');
		},
		// The same engine without the browser's own interface, which costs a third of the CPU time.
		install: () => apt('chromium-headless-shell'),
		start: (path) => ({ environment: { FLOTILLA_CHROMIUM: path } }),
	},
	// Each test starts its own server, which it may kill.
	nats: debian('nats-server', 'nats-server', 'FLOTILLA_NATS_SERVER'),
	rabbitmq: {
		// Debian has 3.10, whose quorum queues have no default limit of deliveries.
		...condaForge('rabbitmq-server'),
		find: () => [join(root, '.flotilla/rabbitmq-server/bin/rabbitmq-server')].find(existsSync),
		start: (path) => ({ environment: { FLOTILLA_RABBITMQ: join(path, '../..') } }),
	},
	etcd: debian('etcd-server', 'etcd', 'FLOTILLA_ETCD'),
	zookeeper: {
		find: () => ['/usr/share/java/zookeeper.jar'].find(existsSync),
		install: () => apt('zookeeper'),
		start: (path) => ({ environment: { FLOTILLA_ZOOKEEPER_JAR: path } }),
	},
	buildah: debian('buildah', 'buildah', 'FLOTILLA_BUILDAH'),
	pgbouncer: debian('pgbouncer', 'pgbouncer', 'FLOTILLA_PGBOUNCER'),
	caddy: debian('caddy', 'caddy'),
	nginx: debian('nginx', 'nginx'),
	redis: { ...debian('redis-server', 'redis-server'), start: startRedis },
	// Each test starts its own server, as with NATS.
	minio: {
		...condaForge('minio-server', 'minio'),
		start: (path) => ({ environment: { FLOTILLA_MINIO: path } }),
	},
	grpcio: {
		find: () => globSync('/usr/lib/python3/dist-packages/grpc/__init__.py')[0],
		install: () => apt('python3-grpcio'),
		// Another Python, without the package, may come first in PATH.
		start: () => ({ environment: { FLOTILLA_GRPCIO: '/usr/bin/python3' } }),
	},
	psycopg: {
		find: () => globSync('/usr/lib/python3/dist-packages/psycopg/__init__.py')[0],
		install: () => apt('python3-psycopg'),
		start: () => ({ environment: { FLOTILLA_PSYCOPG: '/usr/bin/python3' } }),
	},
	// The build with cgo would bring a C compiler.
	go: { ...condaForge('go-nocgo', 'go'), start: addToPath },
	grpcurl: {
		...condaForge('grpcurl'),
		start: (path) => ({ environment: { FLOTILLA_GRPCURL: path } }),
	},
	kubernetes: { ...condaForge('kubernetes', 'kube-apiserver'), start: addToPath },
	coredns: { ...condaForge('coredns'), start: addToPath },
	compose: { ...condaForge('docker-compose'), start: addToPath },
	containers: {
		find: () => findIn([], 'containerd') && findIn([], 'podman'),
		install: () => apt(...CONTAINER_PACKAGES),
		start: () => ({}),
	},
	'durable-peers': packagesOf('benchmarks/src/peers/durable'),
	'emmett-peers': packagesOf('benchmarks/src/peers/emmett'),
	'graphql-peers': packagesOf('benchmarks/src/peers/graphql'),
	'grpc-peers': packagesOf('benchmarks/src/peers/grpc'),
	'lock-peers': packagesOf('benchmarks/src/peers/lock'),
	'orm-peers': packagesOf('tests/features/orm/peers'),
	'api-peers': packagesOf('tests/features/import/peers'),
	'typescript-peers': packagesOf('tests/packaging/typescript/peers'),
	'library-peers': packagesOf('tests/simulation/libraries/peers'),
	'release-tools': packagesOf('scripts/release/tools'),
	site: packagesOf('site'),
	actionlint: { ...condaForge('actionlint'), start: addToPath },
	'opentelemetry-peers': {
		...packagesOf('benchmarks/src/peers/opentelemetry'),
		start: (path) => ({ environment: { FLOTILLA_OTEL_JS: join(path, '..') } }),
	},
	'opentelemetry-python': {
		// The exporter brings the SDK and a Python.
		...condaForge('opentelemetry-exporter-otlp'),
		find: () => [join(root, '.flotilla/opentelemetry-exporter-otlp/bin/python')].find(existsSync),
		start: (path) => ({ environment: { FLOTILLA_OTEL_PYTHON: path } }),
	},
	prometheus: debian('prometheus', 'prometheus', 'FLOTILLA_PROMETHEUS'),
};

function findIn(directories, binary) {
	const path = (process.env.PATH ?? '').split(delimiter);
	return [...directories, ...path].map((directory) => join(directory, binary)).find(existsSync);
}

/** Changes this process, whose variables the command inherits, so that several engines can add their directories. */
function addToPath(path) {
	process.env.PATH = `${join(path, '..')}${delimiter}${process.env.PATH}`;
	return {};
}

/** An executable from a Debian package. The command gets its path in `variable`, if there is one. */
function debian(name, binary, variable) {
	return {
		find: () => findIn([], binary) ?? findIn(['/usr/sbin'], binary),
		install: () => apt(name),
		start: (path) => ({ environment: variable && { [variable]: path } }),
	};
}

function apt(...names) {
	if (!isRoot || findIn([], 'apt-get') === undefined) return;
	say(`installing ${names.join(', ')} with apt-get ...`);
	const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
	const run = (...args) =>
		spawnSync('apt-get', ['-qq', '-o', 'DPkg::Lock::Timeout=120', ...args], {
			env,
			encoding: 'utf8',
		});
	// A failed update may leave a list that is good enough, so only the install counts.
	run('update');
	const { status, stdout, stderr } = run('install', '-y', '--no-install-recommends', ...names);
	if (status !== 0) say(`apt-get install failed with exit code ${status}:\n${stdout}${stderr}`);
}

/** An executable that Debian lacks. Micromamba installs it inside of the clone. */
function condaForge(name, binary = name, directory = join(root, '.flotilla', name)) {
	return {
		find: () => findIn([join(directory, 'bin')], binary),
		install() {
			const micromamba = findIn([], 'micromamba');
			if (micromamba === undefined) return;
			say(`installing ${name} into ${directory} ...`);
			spawnSync(micromamba, ['create', '-qy', '-p', directory, '-c', 'conda-forge', name], {
				stdio: 'inherit',
			});
		},
	};
}

/** The packages of a directory with its own lockfile, which most commands do not need. */
function packagesOf(directory) {
	const cwd = join(root, directory);
	return {
		find: () => [join(cwd, 'node_modules')].find(existsSync),
		install() {
			say(`installing the packages of ${directory} ...`);
			spawnSync('npm', ['ci', '--ignore-scripts'], { cwd, stdio: 'inherit' });
		},
		start: () => ({}),
	};
}

async function startOldestPostgres(initdb) {
	const { port, stop } = await startPostgres(initdb);
	return { environment: postgresAt(port), stop };
}

/** As providers hand it out: one database with an ICU locale, whose owner cannot create others, in a zone that is not UTC. */
async function startProvidedPostgres(initdb) {
	const locale = ['--locale-provider=icu', '--icu-locale=en-US', '--set=timezone=Asia/Kolkata'];
	const { port, stop } = await startPostgres(initdb, locale);
	const statements = ['create role app login', 'create database app owner app'];
	const args = [
		...statements.flatMap((one) => ['-c', one]),
		postgresAt(port).FLOTILLA_POSTGRES_URL,
	];
	const { status, stderr } = spawnSync(join(initdb, '../psql'), ['-X', ...args]);
	if (status !== 0) {
		await stop();
		throw new Error(`its database cannot be created:\n${stderr}`);
	}
	const url = `postgres://app@127.0.0.1:${port}/app`;
	return {
		environment: { FLOTILLA_PROVIDED_POSTGRES_URL: url },
		defaults: { FLOTILLA_POSTGRES_URL: url },
		stop,
	};
}

async function startPostgres(initdb, initOptions = []) {
	const tool = (name) => join(initdb, '..', name);
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-postgres-'));
	const data = join(directory, 'data');
	const log = join(directory, 'log');
	const options = { cwd: '/', env: { ...process.env, LC_ALL: 'C' }, encoding: 'utf8' };
	if (isRoot) {
		// PostgreSQL does not run as root.
		const id = (flag) => Number(spawnSync('id', [flag, 'postgres'], { encoding: 'utf8' }).stdout);
		Object.assign(options, { uid: id('-u') || NOBODY, gid: id('-g') || NOBODY });
		chownSync(directory, options.uid, options.gid);
	}
	const cluster = ['-D', data, '-A', 'trust', '-U', 'postgres', '--no-sync'];
	const made = spawnSync(
		initdb,
		[...cluster, '--encoding=UTF8', '--locale=C', ...initOptions],
		options,
	);
	if (made.status !== 0) throw new Error(`initdb failed:\n${made.stdout}${made.stderr}`);
	const port = await freePort();
	const settings = ['fsync=on', 'max_prepared_transactions=256', 'wal_level=logical'];
	const command = [
		tool('postgres'),
		'-D',
		data,
		'-h',
		'127.0.0.1',
		'-p',
		`${port}`,
		'-k',
		'',
		...[...settings, 'max_connections=200'].flatMap((setting) => ['-c', setting]),
	];
	const output = openSync(log, 'w');
	const server = startServer(command, { ...options, stdio: ['ignore', output, output] }, 'QUIT');
	const stop = () => server.stop().then(() => rmSync(directory, { recursive: true, force: true }));
	const startedMs = Date.now();
	while (spawnSync(tool('pg_isready'), ['-q', '-h', '127.0.0.1', '-p', `${port}`]).status !== 0) {
		if (server.child.exitCode !== null || Date.now() - startedMs > READY_LIMIT_MS) {
			const text = readFileSync(log, 'utf8');
			await stop();
			throw new Error(`PostgreSQL does not respond on port ${port}:\n${text}`);
		}
		await sleep(READY_POLL_MS);
	}
	return { port, stop };
}

async function startRedis(path) {
	const port = await freePort();
	const command = [path, '--bind', '127.0.0.1', '--port', `${port}`, '--save', ''];
	const { child, ended, stop } = startServer(command, {
		cwd: root,
		stdio: ['ignore', 'pipe', 'inherit'],
	});
	let log = '';
	await new Promise((resolve, reject) => {
		child.stdout.on('data', (text) => {
			log += text;
			if (log.includes('Ready to accept connections')) resolve();
		});
		void ended.then(() => reject(new Error(`Redis does not start on port ${port}:\n${log}`)));
	});
	return { environment: { FLOTILLA_REDIS_URL: `redis://127.0.0.1:${port}` }, stop };
}

const postgresAt = (port) => ({
	FLOTILLA_POSTGRES_URL: `postgres://postgres@127.0.0.1:${port}/postgres`,
});

const STOP_MS = 30_000;

/** On Linux the kernel ends the engine with `orphanSignal` when this process is killed outright. */
function startServer(command, options, orphanSignal = 'INT') {
	const prefix = ['setpriv', '--pdeathsig', orphanSignal];
	const canDieWithUs = spawnSync(prefix[0], [...prefix.slice(1), 'true']).status === 0;
	const [file, ...args] = canDieWithUs ? [...prefix, ...command] : command;
	// In its own process group: Ctrl-C is for the tests, which need the server to clean up.
	const child = spawn(file, args, { ...options, detached: true });
	const ended = new Promise((resolve) => child.once('close', resolve).once('error', resolve));
	const stop = async () => {
		child.kill('SIGINT');
		// PostgreSQL 15 may never finish a shutdown that began during its recovery from a crash.
		const late = setTimeout(() => child.kill('SIGQUIT'), STOP_MS);
		await ended;
		clearTimeout(late);
	};
	return { child, ended, stop };
}

async function freePort() {
	const server = createServer().listen(0, '127.0.0.1');
	await once(server, 'listening');
	const { port } = server.address();
	await once(server.close(), 'close');
	return port;
}

async function startPostgresContainer() {
	const project = ['compose', '-p', `flotilla-${process.pid}`];
	project.push('-f', fileURLToPath(new URL('compose.engines.yaml', import.meta.url)));
	const compose = (...args) => spawnSync('docker', [...project, ...args], { encoding: 'utf8' });
	const stop = async () => void compose('down', '--volumes');
	const { status, stderr } = compose('up', '--wait', 'postgres');
	if (status !== 0) {
		await stop();
		throw new Error(`it is not installed, and docker compose up failed:\n${stderr ?? ''}`);
	}
	const port = compose('port', 'postgres', '5432').stdout.trim().split(':').at(-1);
	return { environment: postgresAt(port), stop };
}

/** Starts an engine, or throws an error that says why it cannot be had. */
async function start(name, mode) {
	const engine = ENGINES[name];
	if (engine.find() === undefined && mode !== 'found') engine.install();
	const path = engine.find();
	if (path !== undefined) return engine.start(path);
	if (mode === 'found' || !engine.startContainer) throw new Error('it is not installed');
	return engine.startContainer();
}

async function main(args, mode) {
	const separator = args.indexOf('--');
	const names = separator === -1 ? args : args.slice(0, separator);
	const command = separator === -1 ? [] : args.slice(separator + 1);
	const unknown = names.find((name) => !(name in ENGINES));
	if (unknown) throw new Error(`unknown engine ${unknown}; known: ${Object.keys(ENGINES)}`);
	if (!['auto', 'required', 'found', 'off'].includes(mode)) {
		throw new Error(`FLOTILLA_ENGINES is ${mode}; it may be auto, required, found or off`);
	}
	const running = [];
	try {
		for (const name of names) {
			try {
				if (mode === 'off') throw new Error('FLOTILLA_ENGINES is off');
				running.push(await start(name, mode));
				say(`${name} is ready`);
			} catch (error) {
				if (mode === 'required') throw new Error(`${name} is required: ${error.message}`);
				say(`SKIPPED: every ${name} suite, because ${error.message}`);
			}
		}
		if (command.length === 0) return running.length === names.length ? 0 : 1;
		const variables = ['defaults', 'environment'].flatMap((key) => running.map((one) => one[key]));
		return await runCommand(command, Object.assign({}, ...variables));
	} finally {
		await Promise.all(running.map((one) => one.stop?.()));
	}
}

try {
	process.exitCode = await main(process.argv.slice(2), process.env.FLOTILLA_ENGINES || 'auto');
} catch (error) {
	say(error.message);
	process.exitCode = 1;
}
