// Lock servers that a test may kill, and a link to one that it may cut.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { etcd } from '@flotilla/etcd';
import { redis } from '@flotilla/redis';
import { zookeeper } from '@flotilla/zookeeper';
import type { LockStore } from 'flotilla/engine';

const { FLOTILLA_ETCD, FLOTILLA_REDIS_URL, FLOTILLA_ZOOKEEPER_JAR } = process.env;

export interface Engine {
	readonly isInstalled: boolean;
	readonly keepsLocks: boolean;
	/** Runs in an empty directory. */
	command(port: number): readonly string[];
	store(port: number): LockStore;
}

export const etcdCommand = (url: string): readonly string[] => [
	`${FLOTILLA_ETCD}`,
	'--listen-client-urls',
	url,
	'--advertise-client-urls',
	url,
	'--listen-peer-urls',
	'http://127.0.0.1:0',
];

export const engines: Readonly<Record<string, Engine>> = {
	Redis: {
		isInstalled: FLOTILLA_REDIS_URL !== undefined,
		keepsLocks: false,
		command: (port) => ['redis-server', '--bind', '127.0.0.1', '--port', `${port}`, '--save', ''],
		store: (port) => redis({ url: `redis://127.0.0.1:${port}` }),
	},
	etcd: {
		isInstalled: FLOTILLA_ETCD !== undefined,
		keepsLocks: true,
		command: (port) => etcdCommand(`http://127.0.0.1:${port}`),
		// The first member is always down.
		store: (port) => etcd({ endpoints: ['http://127.0.0.1:1', `http://127.0.0.1:${port}`] }),
	},
	ZooKeeper: {
		isInstalled: FLOTILLA_ZOOKEEPER_JAR !== undefined,
		keepsLocks: true,
		command: (port) => [
			'sh',
			'-c',
			'echo "$0" > zoo.cfg && exec "$@"',
			`clientPortAddress=127.0.0.1\nclientPort=${port}\ndataDir=./data\ntickTime=500\nmaxSessionTimeout=120000\nadmin.enableServer=false`,
			'java',
			'-XX:TieredStopAtLevel=1',
			'-XX:+UseSerialGC',
			'-cp',
			`${FLOTILLA_ZOOKEEPER_JAR}`,
			'org.apache.zookeeper.server.ZooKeeperServerMain',
			'./zoo.cfg',
		],
		store: (port) => zookeeper({ servers: ['127.0.0.1:1', `127.0.0.1:${port}`] }),
	},
};

export class LockServer implements AsyncDisposable {
	readonly directory = mkdtempSync(join(tmpdir(), 'flotilla-locks-'));
	#process: ChildProcess | undefined;

	/** Kills the server if it runs, starts it on the same data, and waits for its first response. */
	async start([executable = '', ...args]: readonly string[], store: LockStore): Promise<void> {
		await this.#kill();
		this.#process = spawn(executable, args, { cwd: this.directory, stdio: 'ignore' });
		const queues = store.openLocks('probe');
		await retry(() => queues.list()).finally(() => queues.close());
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.#kill();
		rmSync(this.directory, { recursive: true });
	}

	async #kill(): Promise<void> {
		if (this.#process?.kill('SIGKILL')) await once(this.#process, 'exit');
	}
}

/** Passes connections on to a port. While it is cut, it holds back all bytes, as a partition does. */
export async function linkTo(port: number) {
	const sockets: Socket[] = [];
	let isCut = false;
	const pass = (from: Socket, to: Socket): void => {
		sockets.push(from.on('data', (bytes) => to.write(bytes)));
		from.on('error', () => {}).on('close', () => to.destroy());
		if (isCut) from.pause();
	};
	const server = createServer({ noDelay: true }, (near) => {
		const far = connect({ port, host: '127.0.0.1', noDelay: true });
		pass(near, far);
		pass(far, near);
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return {
		port: (server.address() as AddressInfo).port,
		cut(is: boolean): void {
			isCut = is;
			for (const socket of sockets) socket[is ? 'pause' : 'resume']();
		},
		[Symbol.dispose](): void {
			server.close();
			for (const socket of sockets) socket.destroy();
		},
	};
}

/** Repeats work until it succeeds, for up to a minute. */
export async function retry<T>(work: () => Promise<T>): Promise<T> {
	for (const late = AbortSignal.timeout(60_000); ; await sleep(200)) {
		try {
			return await work();
		} catch (error) {
			if (late.aborted) throw error;
		}
	}
}
