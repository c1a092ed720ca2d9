import { spawn } from 'node:child_process';
import { open, readFile, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { nodeHost } from 'flotilla/engine';
import { main } from 'flotilla/run';
import { linesOf } from '../lines.ts';
import { printRows } from '../terminal/print-rows.ts';
import { UsageError } from '../usage-error.ts';
import { addressIn } from './address.ts';
import { loadMesh } from './load-mesh.ts';

interface Options {
	readonly mesh: string;
	readonly out?: string;
	readonly release?: string;
	readonly json?: boolean;
}

interface JoinOptions extends Options {
	readonly listen?: string;
	readonly foreground?: boolean;
}

interface ProxyOptions extends Options {
	readonly to?: string;
	readonly listen: string;
	readonly port: string;
}

/** Starts an agent, and prints the variables for its process. */
export async function join(service: string, options: JoinOptions): Promise<void> {
	const joining = joiningOf(service, options);
	if (!options.foreground) {
		const line = await startDetached(joining.directory).catch((error: unknown) => {
			// `eval "$(…)" && command` would take an empty output for success.
			if (!options.json) console.log('false');
			throw error;
		});
		return console.log(line);
	}
	const listen = options.listen === undefined ? undefined : addressIn('--listen', options.listen);
	const { meshAgent } = await loadMesh();
	await main(async ({ id: processId }) => {
		await using opened = new AsyncDisposableStack();
		const { environment } = opened.use(await meshAgent(service, { ...joining, listen }));
		const file = `${joining.directory}/agent.pid`;
		await writeFile(file, `${processId}\n`);
		opened.defer(() => rm(file, { force: true }));
		const quoted = Object.entries(environment).map(
			([name, value]) => `${name}='${value.replaceAll("'", "'\\''")}'`,
		);
		printRows([{ environment, processId }], options.json, () => `export ${quoted.join(' ')}`);
		return opened.move();
	});
}

/** Runs this command again in a process that outlives it, and returns its first line. */
async function startDetached(directory: string): Promise<string> {
	const { disk } = nodeHost();
	await disk.makeDirectory(directory);
	await disk.protectDirectory(directory, 'member.json');
	const path = `${directory}/agent.log`;
	await using log = await open(path, 'a', 0o600);
	const { size } = await log.stat();
	// A process that npm has started stops with npm.
	const env = Object.fromEntries(
		Object.entries(process.env).filter(([name]) => !name.startsWith('npm_')),
	);
	const args = [...process.execArgv, ...process.argv.slice(1), '--foreground'];
	const child = spawn(process.execPath, args, {
		env,
		detached: true,
		windowsHide: true,
		stdio: ['ignore', 'pipe', log.fd],
	});
	const output = child.stdout as Readable;
	for await (const line of linesOf(output)) {
		output.destroy();
		child.unref();
		return line;
	}
	throw new UsageError(`The agent did not start.\n${(await readFile(path)).subarray(size)}`.trim());
}

/** Runs a proxy until the process is asked to stop. */
export async function proxy(service: string, options: ProxyOptions): Promise<void> {
	const to = options.to === undefined ? undefined : addressIn('--to', options.to);
	const listen = addressIn('--listen', options.listen);
	const localPort = addressIn('--port', `127.0.0.1:${options.port}`).port;
	const { meshProxy } = await loadMesh();
	await main(async ({ id: processId }) => {
		const running = await meshProxy(service, {
			...joiningOf(service, options),
			to,
			listen,
			localPort,
		});
		const url = running.localUrl;
		printRows(
			[{ url, processId }],
			options.json,
			() => `${service} calls other services at ${url}/SERVICE/PATH`,
		);
		return running;
	});
}

function joiningOf(
	service: string,
	{ mesh: url, out = `.flotilla/mesh-${service}`, release }: Options,
) {
	const { FLOTILLA_JOIN_TOKEN: token, FLOTILLA_MESH_AUTHORITIES: authorities } = process.env;
	return { url, token: token || undefined, authorities, release, directory: resolve(out) };
}
