import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../benchmarks/src/load/ports.ts';
import { ReflectingClient } from '../gateway/testing-grpc.ts';
import type { Journal } from './journal.ts';
import { Outages } from './outages.ts';
import { flotilla, SoakProcess } from './soak-process.ts';

const shop = fileURLToPath(new URL('shop', import.meta.url));

/** The services of each kind of process. Each kind has the instances `-a` and `-b`. */
export const servicesOf = {
	orders: ['orders'],
	stock: ['products', 'users', 'cards'],
	money: ['payments', 'wallets', 'visits', 'mailer'],
	gateway: [],
} as const;

/** So short that each process renews its certificate every minute. */
const CERTIFICATE_SECONDS = 120;

/** A gateway as its clients know it. */
export interface Gateway {
	readonly name: string;
	readonly url: string;
	readonly grpc: ReflectingClient;
}

/** The shop in eight processes of a mesh, with its control plane and its collector. */
export class Fleet implements AsyncDisposable {
	readonly journal: Journal;
	readonly outages = new Outages();
	readonly processes = new Map<string, SoakProcess>();
	/** The gateways that get new calls, as behind a load balancer. */
	readonly gateways = new Map<string, Gateway>();
	readonly operatorToken = randomBytes(32).toString('base64url');
	readonly databaseUrl: string;
	consoleUrl = '';
	readonly #grpcClients = new DisposableStack();

	constructor(journal: Journal, databaseUrl: string) {
		this.journal = journal;
		this.databaseUrl = databaseUrl;
	}

	async open(mailUrl: string): Promise<void> {
		const [control, collector, ...ports] = await freePorts(10);
		this.consoleUrl = `http://127.0.0.1:${collector}`;
		const shared = { SOAK_MAIL_URL: mailUrl, SOAK_OPERATOR_TOKEN: this.operatorToken };
		const add = (name: string, args: readonly string[], variables = {}): void =>
			void this.processes.set(
				name,
				new SoakProcess(this.journal, name, args, { ...shared, ...variables }),
			);
		add('collector', [
			'collect',
			`--port=${collector}`,
			`--processes=${this.journal.directory}/fleet`,
		]);
		add('control', [
			'mesh',
			'serve',
			`${shop}/mesh.ts`,
			`--app=${shop}/app.ts`,
			`--listen=127.0.0.1:${control}`,
			`--certificate-seconds=${CERTIFICATE_SECONDS}`,
		]);
		await Promise.all([this.start('collector'), this.start('control')]);
		const instances = Object.entries(servicesOf).flatMap(([kind, services]) =>
			['a', 'b'].map((letter) => ({ name: `${kind}-${letter}`, serve: services.join() })),
		);
		for (const [index, { name, serve }] of instances.entries()) {
			add(name, ['run', shop, `--serve=${serve || 'none'}`], {
				...(serve
					? { FLOTILLA_LISTEN: `127.0.0.1:${ports[index]}` }
					: { FLOTILLA_PORT: `${ports[index]}` }),
				FLOTILLA_DATABASE: this.databaseUrl,
				FLOTILLA_MESH: `https://127.0.0.1:${control}`,
				FLOTILLA_JOIN_TOKEN: await this.mesh('token', serve || 'gateway'),
				FLOTILLA_TELEMETRY: this.consoleUrl,
				FLOTILLA_RELEASE: 'stable',
			});
		}
		// A gateway asks users for its keys when it starts.
		for (const isGateway of [false, true]) {
			const some = instances.filter(({ serve }) => (serve === '') === isGateway);
			await Promise.all(some.map(({ name }) => this.start(name)));
		}
	}

	process(name: string): SoakProcess {
		return this.processes.get(name) as SoakProcess;
	}

	async start(name: string): Promise<void> {
		const child = this.process(name);
		await child.start();
		const port = child.variables.FLOTILLA_PORT;
		if (port === undefined) return;
		const url = `http://127.0.0.1:${port}`;
		const grpc = await ReflectingClient.open(url, ['orders.v1.Orders', 'products.v1.Products']);
		this.gateways.set(name, { name, url, grpc: this.#grpcClients.use(grpc) });
	}

	stop(name: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
		this.gateways.delete(name);
		return this.process(name).stop(signal);
	}

	/** Runs `flotilla mesh …`, and returns its output. */
	async mesh(...args: readonly string[]): Promise<string> {
		const command = [flotilla, 'mesh', ...args, `--data=${this.process('control').data}`];
		return (await promisify(execFile)(process.execPath, command)).stdout.trim();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.#grpcClients.dispose();
		for (const name of [...this.processes.keys()].toReversed()) await this.stop(name, 'SIGTERM');
	}
}
