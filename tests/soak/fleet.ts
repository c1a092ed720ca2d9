import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { freePorts } from '../../benchmarks/src/load/ports.ts';
import { ReflectingClient } from '../features/gateway/testing-grpc.ts';
import type { Journal } from './journal.ts';
import { Outages } from './outages.ts';
import { flotilla, SoakProcess } from './soak-process.ts';
import { type Engine, type Instance, instancesOf, PORTS } from './topology.ts';

const shop = fileURLToPath(new URL('shop', import.meta.url));

/** A process renews its certificate after half of this. The other half outlasts the longest drill. */
const CERTIFICATE_SECONDS = 180;

/** A gateway as its clients know it. */
export interface Gateway {
	readonly name: string;
	readonly url: string;
	readonly grpc: ReflectingClient;
}

/** The shop in the processes of a mesh, with its control plane and its collector. */
export class Fleet implements AsyncDisposable {
	readonly journal: Journal;
	readonly outages = new Outages();
	readonly processes = new Map<string, SoakProcess>();
	/** The gateways that get new calls, as behind a load balancer. */
	readonly gateways = new Map<string, Gateway>();
	readonly operatorToken = randomBytes(32).toString('base64url');
	readonly engine: Engine;
	instances: readonly Instance[] = [];
	consoleUrl = '';
	readonly #grpcClients = new DisposableStack();

	constructor(journal: Journal, engine: Engine) {
		this.journal = journal;
		this.engine = engine;
	}

	async open(mailUrl: string): Promise<void> {
		const [control, collector, ...ports] = await freePorts(2 + PORTS);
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
		this.instances = instancesOf(this.engine, ports);
		for (const { name, services, variables } of this.instances) {
			const identities =
				variables.FLOTILLA_PORT === undefined ? services : [...services, 'gateway'];
			add(name, ['run', shop], {
				...variables,
				FLOTILLA_MESH: `https://127.0.0.1:${control}`,
				FLOTILLA_JOIN_TOKEN: await this.mesh('token', identities.join()),
				FLOTILLA_TELEMETRY: this.consoleUrl,
				FLOTILLA_RELEASE: 'stable',
			});
		}
		// A gateway asks users for its keys when it starts.
		for (const isGateway of [false, true]) {
			const some = this.instances.filter(({ services }) => (services.length === 0) === isGateway);
			await Promise.all(some.map(({ name }) => this.start(name)));
		}
	}

	/** The names of the processes that run a service. */
	namesOf(service: string): readonly string[] {
		return this.instances
			.filter(({ services }) => services.includes(service))
			.map(({ name }) => name);
	}

	process(name: string): SoakProcess {
		return this.processes.get(name) as SoakProcess;
	}

	async start(name: string): Promise<void> {
		const child = this.process(name);
		await child.start();
		if (!name.startsWith('gateway')) return;
		const url = `http://127.0.0.1:${child.variables.FLOTILLA_PORT}`;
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
