import type { Contract } from 'flotilla';
import { capitalized } from 'flotilla/internal';
import { reportEscape } from '../globals/escape.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { MachineProcess } from '../kernel/process.ts';
import type { Channel } from '../network/channel.ts';
import type { ChannelMessage } from '../network/connection-end.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';

/** Responds to requests in place of an external server, with the Fetch API. */
export type WebHandler = (request: Request) => Response | Promise<Response>;

const PORT = 443;

/** The name of the machine of an external API. */
export function originOf({ name }: Contract): string {
	return `https://${name}.api.invalid`;
}

/** Returns the name of the external API that has this origin; `undefined` for another server. */
export function apiOf(origin: string): string | undefined {
	return /^https:\/\/(.+)\.api\.invalid$/.exec(origin)?.[1];
}

/** The name of the machine of a resource. A host has no capitals, so `mailServer` becomes `mail-server`. */
export function resourceOrigin(name: string): string {
	return `https://${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}.resource.invalid`;
}

/** Returns the name of the resource that has this origin; `undefined` for another server. */
export function resourceOf(origin: string): string | undefined {
	const [, host] = /^https:\/\/(.+)\.resource\.invalid$/.exec(origin) ?? [];
	return host?.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}

/** The code that adds a double for an origin, for a message. */
export function doubleExample(origin: string, json: string): string {
	const api = apiOf(origin);
	if (api !== undefined)
		return `world.double(${capitalized(api)}, { operation: (input) => (${json}) })`;
	return `world.double('${origin}', (request) => Response.json(${json}))`;
}

/** A request or response on the network. */
interface Exchanged {
	readonly init: {
		readonly status?: number;
		readonly method?: string;
		readonly headers: string[][];
	};
	readonly url: string;
	readonly body: Uint8Array<ArrayBuffer>;
}

/**
 * Doubles of the servers that an app reaches over HTTP. Each is a machine of the simulated
 * network whose name is its origin, so requests take time and connections may break.
 */
export class WebDoubles {
	readonly #kernel: Kernel;
	readonly #network: SimulatedNetwork;
	readonly #handlers = new Map<string, WebHandler>();
	#hasScenarioBegun = false;

	constructor(kernel: Kernel, network: SimulatedNetwork) {
		this.#kernel = kernel;
		this.#network = network;
	}

	has(origin: string): boolean {
		return this.#handlers.has(origin);
	}

	handlerOf(origin: string): WebHandler | undefined {
		return this.#handlers.get(origin);
	}

	/** @throws {TypeError} `origin` is not an origin. */
	add(origin: string, handler: WebHandler): void {
		if (URL.parse(origin)?.origin !== origin) {
			throw new TypeError(`'${origin}' is not an origin, such as 'https://pay.example'.`);
		}
		const isNew = !this.#handlers.has(origin);
		this.#handlers.set(origin, handler);
		if (!isNew) return;
		const process = new MachineProcess(this.#kernel, origin, 1, { offsetMs: 0, drift: 0 });
		this.#network.listenChannel(process, PORT, (channel) => {
			channel.start({
				message: (request) => void this.#respond(origin, request as Exchanged, channel),
				closed: () => {},
			});
		});
	}

	/** Until then, the scenario has had no chance to add its doubles, so a missing one is no mistake. */
	scenarioBegins(): void {
		this.#hasScenarioBegun = true;
	}

	/**
	 * Implements `fetch` for a process. Rejects with a `TypeError` if the connection fails, like
	 * Node.
	 */
	async fetch(process: SimulatedProcess, request: Request): Promise<Response> {
		const { url, method, signal } = request;
		const { origin } = new URL(url);
		if (!this.#handlers.has(origin)) {
			if (!this.#hasScenarioBegun) {
				const cause = new Error(`${origin} is not up yet: doubles start with the scenario.`);
				throw new TypeError('fetch failed', { cause });
			}
			throw reportMissing(process, url);
		}
		const message = await messageOf(url, { method, headers: [...request.headers] }, request);
		signal.throwIfAborted();
		const { promise, resolve, reject } = Promise.withResolvers<Exchanged>();
		const fail = (cause?: Error): void => reject(new TypeError('fetch failed', { cause }));
		let channel: Channel | undefined;
		const abort = (): void => {
			channel?.destroy();
			reject(signal.reason);
		};
		signal.addEventListener('abort', abort);
		this.#network.openChannel(process, { host: origin, port: PORT }).then((opened) => {
			channel = opened;
			opened.start({
				message: (response) => resolve(response as Exchanged),
				closed: (error) => fail(error ?? new Error('The server ended the connection.')),
			});
			if (signal.aborted) opened.destroy();
			else opened.send(message);
		}, fail);
		try {
			return responseOf(await promise, request);
		} finally {
			signal.removeEventListener('abort', abort);
			channel?.end();
		}
	}

	/**
	 * Responds to a request. An error of the handler is a bug in the scenario: nothing catches it, so
	 * it fails the run.
	 */
	async #respond(origin: string, { url, init, body }: Exchanged, channel: Channel): Promise<void> {
		const content = body.length > 0 ? { body } : {};
		const request = new Request(url, { ...(init as RequestInit), ...content });
		const response = await this.#handlers.get(origin)?.(request);
		if (response === undefined)
			throw new TypeError(`The double of ${origin} returned no Response.`);
		const { status } = response;
		channel.send(await messageOf(url, { status, headers: [...response.headers] }, response));
	}
}

function reportMissing(process: SimulatedProcess, url: string): Error {
	const { origin, pathname } = new URL(url);
	const resource = resourceOf(origin);
	if (resource === undefined) {
		const remedy = `Nothing serves ${origin}. Give it a double in the scenario: ${doubleExample(origin, '{}')}.`;
		return reportEscape(process, 'fetch', remedy);
	}
	const remedy = `A simulation opens no resource. Give it a double in the scenario: world.resource(${resource}, { ${pathname.slice(1)}: () => … }).`;
	return reportEscape(process, `the resource ${resource}`, remedy);
}

async function messageOf(
	url: string,
	given: Exchanged['init'],
	content: Request | Response,
): Promise<ChannelMessage> {
	const [init, body] = withFixedBoundary(given, new Uint8Array(await content.arrayBuffer()));
	const head = JSON.stringify([url, init]);
	return {
		payload: { url, init, body } satisfies Exchanged,
		sizeBytes: head.length + body.length,
		digest: head + Buffer.from(body).toString('latin1'),
		describe: () => `${init.method ?? init.status} ${url}`,
	};
}

const FORM_BOUNDARY = /----formdata-undici-\d{12}/;

/** Node draws the boundary of a form with a function that it has copied before the patches. */
function withFixedBoundary(
	init: Exchanged['init'],
	body: Exchanged['body'],
): readonly [Exchanged['init'], Exchanged['body']] {
	const [, type = ''] = init.headers.find(([name]) => name === 'content-type') ?? [];
	const [drawn] = FORM_BOUNDARY.exec(type) ?? [];
	if (drawn === undefined) return [init, body];
	const fixed = (text: string): string => text.replaceAll(drawn, drawn.replaceAll(/\d/g, '0'));
	return [
		{ ...init, headers: init.headers.map((field) => field.map(fixed)) },
		new Uint8Array(Buffer.from(fixed(Buffer.from(body).toString('latin1')), 'latin1')),
	];
}

function responseOf({ url, init, body }: Exchanged, { redirect }: Request): Response {
	const response = new Response(body.length > 0 ? body : null, init as ResponseInit);
	if (redirect !== 'manual' && response.status < 400 && response.headers.has('location')) {
		const cause = new Error('Doubles cannot redirect: return the response of the redirect target.');
		throw new TypeError('fetch failed', { cause });
	}
	return Object.defineProperty(response, 'url', { value: url });
}
