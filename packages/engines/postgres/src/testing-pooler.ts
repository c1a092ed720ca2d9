// PgBouncer with its default settings, in front of a server.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dyingWithUs, freePort } from './testing-server.ts';

const binary = process.env.FLOTILLA_PGBOUNCER;

/** The reason to skip tests that need PgBouncer. */
export const withoutPooler: string | false =
	binary === undefined && 'FLOTILLA_PGBOUNCER is not set';

export interface TestPooler extends AsyncDisposable {
	readonly url: string;
	/** Sends later transactions to another port of the host, and keeps its clients. */
	redirect(port: number): Promise<void>;
}

/** @param settings Lines of the section `[pgbouncer]`. */
export async function startPooler(serverUrl: string, ...settings: string[]): Promise<TestPooler> {
	const url = new URL(serverUrl);
	const port = await freePort();
	const directory = await mkdtemp(join(tmpdir(), 'flotilla-pooler-'));
	await chmod(directory, 0o755);
	const [users, config] = [join(directory, 'users'), join(directory, 'ini')];
	await writeFile(users, `"${url.username}" "${url.password}"\n`);
	const lines = [
		'[databases]',
		`* = host=${url.hostname} port=${url.port}`,
		'[pgbouncer]',
		'listen_addr = 127.0.0.1',
		`listen_port = ${port}`,
		'unix_socket_dir =',
		'auth_type = trust',
		`auth_file = ${users}`,
		...settings,
	];
	await writeFile(config, `${lines.join('\n')}\n`);
	const [command, ...args] = dyingWithUs([binary as string, config]);
	// It does not run as root.
	const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
	const child = spawn(command as string, args, { ...nobody, stdio: ['ignore', 'ignore', 'pipe'] });
	const exited = once(child, 'exit');
	const logged = (words: string) =>
		new Promise<void>((resolve, reject) => {
			let log = '';
			child.stderr.on('data', (chunk: Buffer) => {
				log = `${log}${chunk}`.slice(-10_000);
				if (log.includes(words)) resolve();
			});
			exited.then(() => reject(new Error(`PgBouncer has ended:\n${log}`)), reject);
		});
	await logged('process up');
	url.host = `127.0.0.1:${port}`;
	return {
		url: url.href,
		async redirect(to) {
			await writeFile(config, `${lines.join('\n').replace(/port=\d+/, `port=${to}`)}\n`);
			child.kill('SIGHUP');
			await logged('re-reading config');
		},
		async [Symbol.asyncDispose]() {
			child.kill('SIGKILL');
			await exited;
			await rm(directory, { recursive: true });
		},
	};
}
