import { fork } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type GatewayOptions, gateway } from '@flotilla/gateway';
import { httpClient } from 'flotilla/client';
import { type Address, type Fleet, type RunOptions, run, staticRegistry } from 'flotilla/run';
import office, { Documents } from './app.ts';

export const principalOf = (tenant: string) => ({
	subject: 'ada',
	issuer: 'test',
	scopes: ['user'],
	tenant,
});
/** A token is the name of a tenant. */
export const auth = async (token: string) => principalOf(token);
export const fleetToken = 'the-token-of-this-test-0123456789abcdef';

export interface OfficeOptions extends Pick<RunOptions, 'settings' | 'databases'> {
	/** The instances of the service beside the gateway. Default: 0, which means that both share a fleet. */
	readonly instances?: number;
	readonly gateway?: GatewayOptions;
}

export type Office = Awaited<ReturnType<typeof openOffice>>;

export async function openOffice({
	instances = 0,
	gateway: ofGateway,
	...options
}: OfficeOptions = {}) {
	await using opened = new AsyncDisposableStack();
	const { path } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-')));
	const start = async (name: string, more: Partial<RunOptions>) =>
		opened.use(await run(office, { dataDir: join(path, name), logLevel: 'error', ...more }));
	const addresses: Address[] = [];
	for (let n = 0; n < instances; n++) {
		const transport = {
			token: fleetToken,
			registry: staticRegistry({}),
			listen: { host: '127.0.0.1', port: 0 },
		};
		addresses.push((await start(`instance-${n}`, { ...options, transport })).address as Address);
	}
	const transport = { token: fleetToken, registry: staticRegistry({ documents: addresses }) };
	const fleet: Fleet = await start('gateway', instances > 0 ? { serve: [], transport } : options);
	const { url } = opened.use(await gateway(fleet, { port: 0, docs: false, auth, ...ofGateway }));
	const owned = opened.move();
	return {
		url,
		fleet,
		/** The objects in the data directories. */
		objects: () => globSync('*/bucket/*/*/*/*', { cwd: path }),
		inner: (tenant: string) => fleet.client(Documents, { principal: principalOf(tenant) }),
		outer: (tenant: string) => httpClient(Documents, { baseUrl: url, token: () => tenant }),
		fetch: (target: string, init: RequestInit & { headers?: Record<string, string> } = {}) =>
			fetch(new URL(target, url), {
				...init,
				headers: { authorization: 'Bearer acme', ...init.headers },
			}),
		[Symbol.asyncDispose]: () => owned.disposeAsync(),
	};
}

export function formOf(...parts: readonly (readonly [string, string | File])[]): FormData {
	const form = new FormData();
	for (const [name, value] of parts) form.append(name, value);
	return form;
}

/** The status of a response, with the code of its problem. */
export async function outcomeOf(response: Response | Promise<Response>): Promise<string> {
	const awaited = await response;
	const text = await awaited.text();
	return awaited.ok ? `${awaited.status}` : `${awaited.status} ${JSON.parse(text).code}`;
}

export interface ProcessOptions {
	readonly dataDir: string;
	/** The settings of the bucket. */
	readonly bucket?: object;
	/** The URL of PostgreSQL. */
	readonly database?: string | undefined;
	/** Default: both. */
	readonly role?: 'service' | 'gateway';
	/** For a gateway. */
	readonly service?: Address;
	/** How far its clock is ahead. */
	readonly aheadMs?: number;
}

/** Disposing of it is a kill -9. */
export async function startProcess(options: ProcessOptions) {
	const child = fork(new URL('office-process.ts', import.meta.url), [JSON.stringify(options)], {
		execArgv: ['--conditions=flotilla-src'],
	});
	const exited = once(child, 'exit');
	const message = async () => {
		const [given] = await Promise.race([once(child, 'message'), exited]);
		if (typeof given === 'object' && given !== null) return given;
		throw new Error('The process has ended.');
	};
	const { url, address }: { url: string; address: Address } = await message();
	return {
		url,
		address,
		usage(): Promise<{ rssBytes: number; peakBytes: number; cpu: NodeJS.CpuUsage }> {
			child.send('usage');
			return message();
		},
		async [Symbol.asyncDispose]() {
			child.kill('SIGKILL');
			await exited;
		},
	};
}
