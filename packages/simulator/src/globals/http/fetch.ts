import type { SimulatedProcess } from '../../kernel/kernel.ts';
import { reportEscape } from '../escape.ts';
import type { Patches } from '../patch.ts';
import { currentRun, type FetchAs } from '../run.ts';

// Node loads `fetch` on first use, which must not happen in code of a process.
const { Request } = globalThis;

const NO_NETWORK =
	'There is no simulated network here: use `simulate` with a double for the origin.';

/** Sends requests of processes through the simulated network. */
export function patchFetch(patches: Patches): void {
	patches.virtual(globalThis, 'fetch', (process, given, original) =>
		Promise.try(() => {
			const [input, init] = given as ConstructorParameters<typeof Request>;
			// Such a URL contains its response, and no server has to send it.
			if (/^data:/i.test(input instanceof Request ? input.url : String(input))) return original();
			const isText = typeof init?.body === 'string' || init?.body instanceof URLSearchParams;
			return send(process, new Request(input, init), isText ? String(init.body) : undefined);
		}),
	);
}

function send(...[process, ...rest]: Parameters<FetchAs>): Promise<Response> {
	const { fetch } = currentRun();
	if (fetch === undefined) throw reportEscape(process, 'fetch', NO_NETWORK);
	return fetch(process, ...rest);
}

/** A whole request of another client than `fetch`. */
export interface ClientRequest {
	/** The name of that client, for errors. */
	readonly client: string;
	readonly method: string;
	readonly url: string;
	readonly headers: Headers;
	readonly body: Uint8Array<ArrayBuffer>;
	readonly signal: AbortSignal;
	/** Made when the app began the request, because its body is complete only later. */
	readonly site: Error;
}

export interface ClientResponse {
	readonly status: number;
	readonly headers: Headers;
	readonly body: Buffer;
}

/** They describe a connection, which a double does not see. */
const OF_CONNECTION = ['connection', 'keep-alive', 'transfer-encoding', 'expect'];

const NOT_FOR_DOUBLES =
	'A double gets only requests that `fetch` could send. Use this client through a resource.';

/**
 * Sends a request of another client as `fetch` does, so it meets the same doubles, faults and recording.
 *
 * @throws {Error} `ECONNRESET` if the connection fails, as from a socket.
 */
export async function exchange(
	process: SimulatedProcess,
	{ client, method, url, headers, body, signal, site }: ClientRequest,
): Promise<ClientResponse> {
	const hasBody = body.length > 0;
	const unlike = unlikeFetch(method, headers, hasBody);
	if (unlike !== undefined) throw reportEscape(process, `${client} for ${unlike}`, NOT_FOR_DOUBLES);
	for (const name of OF_CONNECTION) headers.delete(name);
	const init = { method, headers, signal, redirect: 'manual', ...(hasBody && { body }) } as const;
	const text = hasBody ? new TextDecoder().decode(body) : undefined;
	const response = await send(process, new Request(url, init), text, site).catch((error) => {
		throw error?.message === 'fetch failed' ? connectionReset(error) : error;
	});
	const received = new Headers(response.headers);
	for (const name of OF_CONNECTION) received.delete(name);
	const content = Buffer.from(await response.arrayBuffer());
	if (method !== 'HEAD') received.set('content-length', String(content.length));
	return { status: response.status, headers: received, body: content };
}

function unlikeFetch(method: string, headers: Headers, hasBody: boolean): string | undefined {
	if (headers.has('upgrade')) return 'an upgrade';
	if (/^(?:CONNECT|TRACE|TRACK)$/.test(method)) return method;
	return hasBody && /^(?:GET|HEAD)$/.test(method) ? `${method} with a body` : undefined;
}

/** The error of a socket for a failed `fetch`. Its cause lets the simulator see that a fault explains it. */
export function connectionReset(cause: unknown): Error {
	return Object.assign(new Error('read ECONNRESET', { cause }), { code: 'ECONNRESET' });
}
