import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, globSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serveMesh } from '@flotilla/mesh';
import { UsageError } from '@flotilla/server/cli';
import { lockContracts } from 'flotilla/internal';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { deploy } from '../../../packages/cli/src/deploy/deploy.ts';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { dropDatabases, url } from '../../faults/backup/testing-places.ts';
import { appNamed, contracts, policy } from './testing-app.ts';
import { features } from './testing-features.ts';
import { type Engine, MEMBERS, type Start, type Way } from './testing-ways.ts';

type Target = Parameters<typeof deploy>[0];

export interface Cell {
	readonly engine: Engine;
	readonly isInMesh: boolean;
}

/** Up to five processes start on a machine that other tests keep busy. */
const START_MS = 90_000;
const host = '127.0.0.1';

/** Writes the configuration file of a cell into a new directory. */
async function projectOf(
	{ engine, isInMesh }: Cell,
	opened: AsyncDisposableStack,
): Promise<string> {
	const { path } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'matrix-')));
	const name = `matrix${randomBytes(4).toString('hex')}`;
	opened.defer(() => dropDatabases(name));
	const members = (await freePorts(3))
		.map((port, index) => `${MEMBERS[index]}=${host}:${port}`)
		.join();
	const config = {
		graphql: true,
		grpc: true,
		telemetry: 'off',
		transport: { token: 'the token of this test' },
		members: engine === 'replicated' ? members : undefined,
		databases: engine === 'PostgreSQL' ? url : undefined,
		...(isInMesh && { mesh: { policy } }),
	};
	const source = `import { appNamed } from '${import.meta.resolve('./testing-app.ts')}';`;
	writeFileSync(join(path, 'package.json'), '{ "type": "module" }');
	writeFileSync(join(path, 'app.ts'), `${source} export default appNamed('${name}');`);
	writeFileSync(join(path, 'flotilla.config.ts'), `export default ${JSON.stringify(config)};`);
	const served = appNamed(name).services.map(({ contract }) => contract);
	writeFileSync(join(path, 'contracts.lock.json'), JSON.stringify(lockContracts(served)));
	return path;
}

/** Starts the app and checks every feature. Returns the error output if the start is rejected. */
export async function tryCell(way: Way, cell: Cell): Promise<string | undefined> {
	await using opened = new AsyncDisposableStack();
	const directory = await projectOf(cell, opened);
	const commands = await startAll(way, { ...cell, directory }, opened);
	const greetings = await Promise.allSettled(
		commands.map((one) => one.says('stdout', /^\{.*\n/m, START_MS)),
	);
	const rejected = commands.find((_, index) => greetings[index]?.status === 'rejected');
	if (rejected !== undefined) {
		assert.ok(rejected.child.exitCode, `It neither started nor ended:\n${rejected.stderr}`);
		assert.deepEqual(globSync('data/**/*.sqlite', { cwd: directory }), [], rejected.stderr);
		return rejected.stderr;
	}
	const urls = commands.flatMap(({ stdout }) => JSON.parse(stdout).url ?? []);
	const ports = urls.map((one) => Number(new URL(one).port));
	for (const [name, check] of Object.entries(features)) {
		await check({ ...way, ...cell, ports, data: join(directory, 'data') }).catch((cause) => {
			throw new Error(
				`${name}: ${cause.message}\n${commands.map(({ stderr }) => stderr).join('')}`,
				{ cause },
			);
		});
	}
	for (const command of commands) assert.doesNotMatch(command.stderr, /starts again/);
	return undefined;
}

/** Generates the files of a target. Returns the message if that is rejected. */
export async function tryDeploy(target: Target, cell: Cell): Promise<string | undefined> {
	await using opened = new AsyncDisposableStack();
	const directory = await projectOf(cell, opened);
	const out = join(directory, 'out');
	const cluster = {
		gateway: 'gateway',
		prometheus: 'http://p.monitoring',
		trustedProxies: '10.0.0.0/8',
	};
	try {
		assert.equal(await deploy(target, directory, { ...cluster, out, image: 'matrix:1' }), 0);
	} catch (error) {
		if (!(error instanceof UsageError) || existsSync(out)) throw error;
		return error.message;
	}
	assert.equal(existsSync(join(out, 'mesh.yaml')), cell.isInMesh && target === 'kubernetes');
	return undefined;
}

async function startAll(
	{ starts, joins }: Way,
	{ engine, isInMesh, directory }: Cell & { readonly directory: string },
	opened: AsyncDisposableStack,
): Promise<readonly RunningCommand[]> {
	const options = { dataDir: join(directory, 'plane'), contracts, listen: { host, port: 0 } };
	const plane = isInMesh && joins ? opened.use(await serveMesh(policy, options)) : undefined;
	const ports = await freePorts(starts.length);
	const listed = { desk: [{ host, port: ports[0] }], archive: [{ host, port: ports[1] }] };
	writeFileSync(join(directory, 'registry.json'), JSON.stringify(listed));
	const start = async ({ command, part, member }: Start, index: number) => {
		const variables = {
			FLOTILLA_DATA: join('data', part ?? member ?? ''),
			FLOTILLA_PORT: '0',
			FLOTILLA_LOG_LEVEL: 'warn',
			...(member && { FLOTILLA_MEMBER: member }),
			...(part &&
				engine === 'SQLite' &&
				!isInMesh && {
					FLOTILLA_REGISTRY: 'registry.json',
					FLOTILLA_LISTEN: `${host}:${ports[index]}`,
				}),
			...(plane && {
				FLOTILLA_MESH: plane.url,
				FLOTILLA_JOIN_TOKEN: await plane.token(part ? [part] : ['gateway', 'desk', 'archive']),
			}),
		};
		return new RunningCommand({ directory, variables }, ...command.split(' '), '--json');
	};
	const commands = await Promise.all(starts.map(start));
	opened.defer(async () => void (await Promise.all(commands.map((one) => one.stop('SIGTERM')))));
	return commands;
}
