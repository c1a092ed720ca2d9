// Node's own client writes each request to a stream in memory, and Node's own server reads it from the other end.

import { AsyncLocalStorage } from 'node:async_hooks';
import http, { type ClientRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { SimulatedProcess } from '../../kernel/kernel.ts';
import { reportEscape } from '../escape.ts';
import type { Patches } from '../patch.ts';
import { exchange } from './fetch.ts';

/** The options with which Node passes a request to its agent. */
interface Target {
	readonly host: string;
	readonly port: number | string;
	readonly socketPath?: string;
}

/** Gets the request that has arrived on a connection. */
type Receive = (request: IncomingMessage, response?: ServerResponse) => void;

const CLIENT = 'node:http';
const NO_PATH = 'A double has an origin: use a host and a port.';

/** Gives each request of a process its own connection to a double. An agent keeps none, because packages share theirs. */
export function patchNodeClient(patches: Patches): void {
	const receivers = new WeakMap<object, Receive>();
	const server = new http.Server({ requireHostHeader: false, maxHeaderSize: 2 ** 20 });
	server.on('request', (request, response) => receivers.get(request.socket)?.(request, response));
	server.on('connect', (request) => receivers.get(request.socket)?.(request));
	patches.virtual(http.Agent.prototype, 'addRequest', (process, args, _, agent) => {
		const [request, target] = args as [ClientRequest & { timeout?: number }, Target];
		if (target.socketPath) throw reportEscape(process, `${CLIENT} with a socketPath`, NO_PATH);
		const [near, far] = duplexPair();
		const { options } = agent as { readonly options?: { readonly timeout?: number } };
		const socket = asSocket(near).setTimeout(request.timeout ?? options?.timeout ?? 0);
		const aborted = new AbortController();
		socket.once('close', () => {
			aborted.abort();
			far.destroy();
		});
		const host = target.host.includes(':') ? `[${target.host}]` : target.host;
		const connection = {
			process,
			origin: `${request.protocol}//${host}:${target.port}`,
			aborted,
			site: new Error(),
		};
		const receive: Receive = (incoming, response) =>
			void respond(connection, incoming, response).catch((error) => socket.destroy(error));
		receivers.set(far, AsyncLocalStorage.bind(receive));
		server.emit('connection', far);
		request.onSocket(socket);
	});
}

interface Connection {
	readonly process: SimulatedProcess;
	readonly origin: string;
	readonly aborted: AbortController;
	readonly site: Error;
}

async function respond(
	{ process, origin, aborted, site }: Connection,
	request: IncomingMessage,
	response: ServerResponse | undefined,
): Promise<void> {
	const { method = 'GET', url = '/', headersDistinct } = request;
	const fields = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
		values.map((value): [string, string] => [name, value]),
	);
	const { status, headers, body } = await exchange(process, {
		client: CLIENT,
		method,
		// A request to a proxy names its whole URL.
		url: url.startsWith('/') ? origin + url : url,
		headers: new Headers(fields),
		body: new Uint8Array(await buffer(request)),
		signal: aborted.signal,
		site,
	});
	if (response === undefined) return;
	// Node would take the date from the real clock.
	response.sendDate = false;
	response.writeHead(status, [...[...headers].flat(), 'connection', 'close']).end(body);
}

/** Adds the members of a connected socket that clients use. */
function asSocket(stream: Duplex): Socket {
	let timer: NodeJS.Timeout | undefined;
	const same = (): Duplex => stream;
	const write = stream._write;
	stream.once('close', () => clearTimeout(timer));
	return Object.assign(stream, {
		connecting: false,
		setNoDelay: same,
		setKeepAlive: same,
		ref: same,
		unref: same,
		setTimeout(idleMs: number, onTimeout?: () => void): Duplex {
			clearTimeout(timer);
			const isOn = idleMs > 0 && !stream.destroyed;
			timer = isOn ? setTimeout(() => stream.emit('timeout'), idleMs) : undefined;
			if (onTimeout !== undefined) stream[isOn ? 'once' : 'off']('timeout', onTimeout);
			return stream;
		},
		_write(...args: Parameters<Duplex['_write']>): void {
			timer?.refresh();
			write.apply(stream, args);
		},
	}) as Duplex as Socket;
}
