// PostgreSQL servers for tests that kill or configure one. They run the binaries of the server that
// FLOTILLA_POSTGRES_URL names, as its user: PostgreSQL does not run as root.
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chown, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import connect from 'postgres';

const READY_LIMIT_MS = 30_000;

const execute = promisify(execFile);

export interface TestServer {
	readonly port: number;
	/** With a trusted administrator. */
	readonly url: string;
	readonly dataDirectory: string;
	readonly kill: () => Promise<void>;
}

export interface TestServers extends AsyncDisposable {
	/** A directory that the servers can read. It is removed at the end. */
	readonly directory: string;
	readonly owner: { readonly uid: number; readonly gid: number };
	/** @param settings Such as `ssl=on`. @param initOptions Further options of `initdb`. */
	start(settings?: readonly string[], initOptions?: readonly string[]): Promise<TestServer>;
	/** Starts a standby that follows `primary`. */
	follow(primary: TestServer): Promise<TestServer>;
	/** Restarts a primary on its port as a standby that follows nobody, as it does if its history has diverged. */
	demote(primary: TestServer): Promise<TestServer>;
}

/** Returns `undefined` if the binaries of that server are on another machine, or in a container. */
export async function testServers(url: string): Promise<TestServers | undefined> {
	const [paths] = await runAsAdministrator(
		url,
		"select current_setting('data_directory') as data, (select setting from pg_config where name = 'BINDIR') as binaries",
	);
	const executable = (name: string): string => join(String(paths?.binaries), name);
	if (!existsSync(executable('initdb')) || !existsSync(String(paths?.data))) return undefined;
	const { uid, gid } = await stat(String(paths?.data));
	const options = { cwd: '/', uid, gid, env: { ...process.env, LC_ALL: 'C' } };
	const directory = await mkdtemp(join(tmpdir(), 'flotilla-servers-'));
	await chown(directory, uid, gid);
	const running: TestServer[] = [];

	const launch = async (
		data: string,
		settings: readonly string[],
		formerPort?: number,
	): Promise<TestServer> => {
		const port = formerPort ?? (await freePort());
		const args = ['-D', data, '-h', '127.0.0.1', '-p', `${port}`, '-k', ''];
		const [command, ...rest] = dyingWithUs([
			executable('postgres'),
			...args,
			...settings.flatMap((setting) => ['-c', setting]),
		]);
		const child = spawn(command as string, rest, {
			...options,
			stdio: ['ignore', 'ignore', 'pipe'],
		});
		const server = {
			port,
			url: `postgres://postgres@127.0.0.1:${port}/postgres`,
			dataDirectory: data,
			kill: () => kill(child),
		};
		running.push(server);
		await ready(child, server.url);
		return server;
	};

	return {
		directory,
		owner: { uid, gid },
		async start(settings = [], initOptions = []) {
			const data = join(directory, `data-${running.length}`);
			const cluster = ['-D', data, '-A', 'trust', '-U', 'postgres', '--no-sync', ...initOptions];
			await execute(executable('initdb'), [...cluster, '--encoding=UTF8', '--locale=C'], options);
			return launch(data, settings);
		},
		async follow({ port }) {
			const data = join(directory, `data-${running.length}`);
			const source = ['-h', '127.0.0.1', '-p', `${port}`, '-U', 'postgres', '--no-sync'];
			const copy = ['-D', data, '--write-recovery-conf', '--checkpoint=fast'];
			await execute(executable('pg_basebackup'), [...source, ...copy], options);
			return launch(data, []);
		},
		async demote({ dataDirectory, port, kill }) {
			await execute(executable('pg_ctl'), ['stop', '-D', dataDirectory, '-m', 'fast'], options);
			await kill();
			await writeFile(join(dataDirectory, 'standby.signal'), '');
			await chown(join(dataDirectory, 'standby.signal'), uid, gid);
			return launch(dataDirectory, ['primary_conninfo='], port);
		},
		async [Symbol.asyncDispose]() {
			await Promise.all(running.map((server) => server.kill()));
			await rm(directory, { recursive: true, force: true, maxRetries: 10 });
		},
	};
}

/** Runs one statement outside of a transaction, on a separate connection. */
export function runAsAdministrator(
	url: string,
	statement: string,
): Promise<readonly Record<string, unknown>[]> {
	const admin = connect(url, { max: 1, onnotice: () => {} });
	return admin.unsafe(statement).finally(() => admin.end());
}

async function kill(child: ChildProcess): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) return;
	const ended = once(child, 'exit');
	child.kill('SIGKILL');
	await ended;
}

async function ready(child: ChildProcess, url: string): Promise<void> {
	let log = '';
	child.stderr?.on('data', (chunk: Buffer) => {
		log = `${log}${chunk}`.slice(-10_000);
	});
	const deadlineMs = performance.now() + READY_LIMIT_MS;
	for (;;) {
		const client = connect(url, { max: 1, onnotice: () => {} });
		const isReady = await client`select 1`.then(
			() => true,
			() => false,
		);
		await client.end();
		if (isReady) return;
		if (child.exitCode !== null || performance.now() > deadlineMs) {
			throw new Error(`PostgreSQL does not start:\n${log}`);
		}
		await sleep(50);
	}
}

/** On Linux the kernel ends the server even when this process is killed outright. */
export function dyingWithUs(command: readonly string[]): readonly string[] {
	const prefix = ['setpriv', '--pdeathsig', 'INT'];
	const { status } = spawnSync('setpriv', [...prefix.slice(1), 'true']);
	return status === 0 ? [...prefix, ...command] : command;
}

export async function freePort(): Promise<number> {
	const server = createServer().listen(0, '127.0.0.1');
	await once(server, 'listening');
	const { port } = server.address() as AddressInfo;
	server.close();
	await once(server, 'close');
	return port;
}
