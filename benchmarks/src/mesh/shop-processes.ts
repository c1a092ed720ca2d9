import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { MeshPolicy, MeshStatus } from '@flotilla/mesh';
import { connectAdmin } from 'flotilla/admin';
import { freePorts } from '../load/ports.ts';
import { openScratch } from '../load/scratch.ts';
import { kill, spawnIn } from '../load/spawn-with-us.ts';
import { FLOTILLA, pathOf } from '../scaling/commands.ts';

const root = pathOf('../../../');
const shop = `${root}examples/shop/app/src`;

/** The shop as six processes, of which one runs the server in Python, with a control plane. The real commands start them. */
export class ShopProcesses extends AsyncDisposableStack {
	/** The URL of the gateway. */
	url = '';
	/** The end of all logs. */
	log = '';
	killControlPlane = async (): Promise<void> => {};
	#directory = '';
	#serve: readonly string[] = [];

	async start(certificateSeconds: number): Promise<void> {
		const { directory } = (await openScratch(this, false)).scratch;
		this.#directory = directory;
		const [control = ''] = (await freePorts(1)).map((port) => `127.0.0.1:${port}`);
		await this.changePolicy((policy) => policy);
		// Without the rate limits, which would reject the load, and with the registry of the mesh.
		const config = `import c from '${shop}/fleet.config.ts'; export default { app: '${shop}/fleet.ts', auth: c.auth, docs: false, logLevel: 'warn', port: 0 };`;
		await writeFile(`${directory}/config.mjs`, config);
		this.#serve = [
			`${directory}/mesh.mjs`,
			`--app=${shop}/fleet.ts`,
			`--data=${directory}/control`,
			`--listen=${control}`,
			`--certificate-seconds=${certificateSeconds}`,
		];
		await this.startControlPlane();
		const join = async (services: string, args: readonly string[]) => {
			const { token } = await this.ask<{ token: string }>('mesh-control/token', {
				services: services.split(','),
			});
			const { line } = await this.#spawn(
				[...FLOTILLA, ...args, `--mesh=https://${control}`, '--json'],
				{ FLOTILLA_JOIN_TOKEN: token },
			);
			return JSON.parse(line);
		};
		const run = (serve: string) => [
			'run',
			`--config=${directory}/config.mjs`,
			`--serve=${serve}`,
			`--data=${directory}/${serve}`,
		];
		const groups = ['users,wallets,cards', 'products', 'orders', 'payments', 'recommendations'];
		await Promise.all(groups.map((services) => join(services, run(services))));
		this.url = (await join('gateway', run('none'))).url;
	}

	async startControlPlane(): Promise<void> {
		const { child } = await this.#spawn([...FLOTILLA, 'mesh', 'serve', ...this.#serve]);
		this.killControlPlane = () => kill(child);
	}

	/** Writes a changed copy of the shop's `mesh.ts`, which the control plane follows. */
	async changePolicy(change: (policy: MeshPolicy) => MeshPolicy): Promise<void> {
		const { default: policy } = await import(`${shop}/mesh.ts`);
		await writeFile(
			`${this.#directory}/mesh.mjs`,
			`export default ${JSON.stringify(change(policy))};`,
		);
	}

	/** Calls an admin operation of the control plane. */
	async ask<Result = MeshStatus>(operation: string, input: object = {}): Promise<Result> {
		const { url, token } = JSON.parse(
			await readFile(`${this.#directory}/control/operations.json`, 'utf8'),
		);
		const { items } = await connectAdmin({ url, token }).admin(operation, { input });
		return items[0] as Result;
	}

	async #spawn(command: readonly string[], environment: object = {}) {
		const child = spawnIn(this, command, {
			env: { ...process.env, ...environment },
			stdio: ['ignore', 'pipe', 'pipe'],
		});
		const ended = once(child, 'close');
		child.stderr?.on('data', (text) => {
			this.log = (this.log + text).slice(-6_000);
		});
		for await (const line of createInterface(child.stdout as Readable)) return { line, child };
		await ended;
		throw new Error(`${command.join(' ')} did not start:\n${this.log}`);
	}
}
