import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import {
	type ControlPlane,
	type MeshPolicy,
	type MeshRunOptions,
	runInMesh,
	serveMesh,
} from '@flotilla/mesh';
import { app, type Call, contract, service, stream } from 'flotilla';
import { crdts } from 'flotilla/crdt';
import { type Host, type LogRecord, nodeHost } from 'flotilla/engine';
import { feature } from 'flotilla/feature';
import type { Fleet } from 'flotilla/run';
import { z } from 'zod';
import { joinMesh } from '../../../packages/mesh/src/member/join.ts';

const Text = z.object({ text: z.string() });
const query = { output: Text };

export const Products = contract('products', {
	version: 1,
	queries: {
		quote: query,
		reQuote: query,
		where: query,
		find: { input: Text, output: Text },
		ticks: { output: stream(Text) },
	},
	commands: { change: { input: Text } },
	events: {
		changed: { data: Text, key: 'text' },
		flashed: { data: Text, key: 'text', reach: 'every instance' },
	},
});
export const Orders = contract('orders', {
	version: 1,
	queries: { ask: { ...query, auth: 'public' } },
	commands: { changeBoth: { input: Text } },
});
const Payments = contract('payments', { version: 1, queries: { quote: query } });
export const contracts = [Products, Orders, Payments];

export const policy: MeshPolicy = {
	domain: 'shop.internal',
	external: ['erp'],
	allow: [
		{ from: 'gateway', to: '*' },
		{ from: 'orders', to: 'products', operations: ['quote'], events: true },
		{ from: 'orders', to: 'products', operations: ['reQuote'], vouches: true },
		{ from: 'erp', to: 'products', operations: ['quote', 'where'] },
	],
};

export const loopback = { host: '127.0.0.1', port: 0 };

function who(_: unknown, { peer, principal }: Pick<Call, 'peer' | 'principal'>) {
	return { text: `${peer} for ${principal?.subject}` };
}

async function* ticks() {
	for (;;) yield await sleep(20, { text: 'tick' });
}

/** `where` returns the name of the process. The subscribers of orders add to `heard`. */
function appOf(name: string, heard: string[]) {
	const products = service(Products, { migrations: [], uses: [crdts] }, ({ tx }) => ({
		queries: { quote: who, reQuote: who, find: who, where: () => ({ text: name }), ticks },
		commands: {
			change: (data) =>
				tx((t) => {
					t.emit.changed(data);
					t.emit.flashed(data);
				}),
		},
	}));
	const orders = service(
		Orders,
		{ needs: { products: Products }, migrations: [] },
		({ atomic, call }) => ({
			queries: { ask: () => call.products.quote() },
			commands: { changeBoth: (data) => atomic(() => call.products.change(data)) },
			on: {
				products: {
					changed: ({ text }) => void heard.push(`changed ${text}`),
					flashed: async ({ text }) =>
						void heard.push(`flashed ${text}, ${(await call.products.quote()).text}`),
				},
			},
		}),
	);
	const payments = service(Payments, () => ({ queries: { quote: who } }));
	const features = [
		feature({ name: 'careless', create: () => ({ handlers: { careless: () => 'secret' } }) }),
	];
	return app('shop', [products, orders, payments], { features });
}

/** A real control plane, and processes of a small app, all in this process. */
export class TestMesh extends AsyncDisposableStack {
	control!: ControlPlane;
	directory = '';
	readonly heard: string[] = [];
	readonly logs: LogRecord[] = [];
	readonly host: Host = {
		...nodeHost(),
		logs: { write: (record) => void this.logs.push(record), flush: async () => {} },
	};
	#directories = 0;

	static async open(certificateMs?: number): Promise<TestMesh> {
		const mesh = new TestMesh();
		mesh.directory = await mkdtemp(`${tmpdir()}/mesh-`);
		mesh.defer(() => rm(mesh.directory, { recursive: true, force: true }));
		await mesh.serve(0, certificateMs);
		mesh.defer(() => mesh.control[Symbol.asyncDispose]());
		return mesh;
	}

	async serve(port: number, certificateMs?: number): Promise<void> {
		const listen = { ...loopback, port };
		this.control = await serveMesh(policy, {
			dataDir: `${this.directory}/control`,
			contracts,
			listen,
			certificateMs,
			logLevel: 'error',
		});
	}

	async joining(...services: string[]) {
		const directory = `${this.directory}/${++this.#directories}`;
		return { url: this.control.url, token: await this.control.token(services), directory };
	}

	/** @param name The services of the process, and any suffix: `orders,products-2`. */
	async run(name: string, options: Partial<MeshRunOptions> = {}): Promise<Fleet> {
		const services = name.replace(/-.*/, '').split(',');
		const serve = services.filter((one) => one !== 'gateway');
		return this.use(
			await runInMesh(appOf(name, this.heard), {
				serve,
				dataDir: `${this.directory}/${name}`,
				host: this.host,
				...options,
				mesh: options.mesh ?? (await this.joining(...services)),
				transport: { ...(serve.length > 0 && { listen: loopback }), ...options.transport },
			}),
		);
	}

	/** A good certificate without a process. */
	async member(...services: string[]) {
		return this.use(
			await joinMesh({ ...(await this.joining(...services)), services, host: this.host }),
		);
	}

	/** Resolves when every process uses the changed policy. */
	async change(change: Partial<MeshPolicy>): Promise<void> {
		await this.control.setPolicy({ ...policy, ...change });
		await until(() => {
			const { revision, processes } = this.control.status();
			return processes.every((one) => one.revision === revision);
		});
	}
}

/** Resolves with the first result that is truthy. */
export async function until<T>(find: () => T | Promise<T>): Promise<NonNullable<T>> {
	for (const endMs = performance.now() + 90_000; performance.now() < endMs; await sleep(20)) {
		const found = await find();
		if (found) return found;
	}
	throw new Error(`It never became true: ${find}`);
}

/** The text of a result, or the code of an error. */
export function outcome(call: Promise<{ readonly text: string }>): Promise<string> {
	return call.then(
		({ text }) => text,
		({ code }) => code,
	);
}
