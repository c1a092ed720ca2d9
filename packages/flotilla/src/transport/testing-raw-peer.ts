import { once } from 'node:events';
import {
	type AddressInfo,
	connect,
	createServer,
	type Socket,
	type TcpNetConnectOpts,
} from 'node:net';
import { formatLimits } from '../host/format-limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { type FrameKind, FrameReader, frameKind } from './frame.ts';
import { type Encodable, FrameWriter } from './frame-writer.ts';
import { freshNonce, proofOf } from './handshake.ts';

/** The fleet token of raw peers. */
export const rawToken = 'the token of raw peers';

export interface RawFrame {
	readonly kind: FrameKind;
	readonly exchange: number;
	readonly body: string;
}

/** A frame to send. A body that is neither text nor `Encodable` is sent as JSON. `handler` is for requests and messages. */
export type RawSaid = readonly [kind: FrameKind, exchange: number, body: unknown, handler?: string];

/** One end of a connection, which can send any frame; the other end is a real instance. */
export class RawPeer implements Disposable {
	readonly socket: Socket;
	/** Resolves when the connection has closed. */
	readonly closed: Promise<unknown>;
	readonly #reader = new FrameReader(formatLimits.frameBytes);
	readonly #frames: RawFrame[] = [];
	#waiting: ((frame: RawFrame | undefined) => void) | undefined;
	#isClosed = false;

	constructor(socket: Socket) {
		this.socket = socket;
		this.closed = new Promise((resolve) => socket.once('close', resolve));
		socket.on('error', () => {});
		socket.on('data', (bytes) => {
			this.#reader.read(bytes as Buffer, (kind, exchange, body) => {
				this.#frames.push({ kind, exchange, body: Buffer.from(body).toString() });
			});
			this.#hand();
		});
		socket.on('close', () => {
			this.#isClosed = true;
			this.#hand();
		});
	}

	[Symbol.dispose](): void {
		this.socket.destroy();
	}

	/** The next frame; `undefined` when the connection ends first. */
	next(): Promise<RawFrame | undefined> {
		return new Promise((resolve) => {
			this.#waiting = resolve;
			this.#hand();
		});
	}

	send(...frames: readonly RawSaid[]): void {
		const writer = new FrameWriter();
		for (const [
			kind,
			exchange,
			body,
			handler = kind === frameKind.request ? 'call' : '',
		] of frames) {
			writer.add(kind, exchange, bodyOf(body), handler);
		}
		this.socket.write(Buffer.concat(writer.take()));
	}

	#hand(): void {
		if (this.#waiting === undefined || (this.#frames.length === 0 && !this.#isClosed)) return;
		const waiting = this.#waiting;
		this.#waiting = undefined;
		waiting(this.#frames.shift());
	}
}

function bodyOf(said: unknown): string | Encodable {
	if (typeof said === 'string') return said;
	return 'writeTo' in Object(said) ? (said as Encodable) : JSON.stringify(said);
}

/** Connects to an instance without sending anything. */
export async function connectRaw(address: TcpNetConnectOpts): Promise<RawPeer> {
	const socket = connect({ host: '127.0.0.1', ...address });
	const peer = new RawPeer(socket);
	await once(socket, 'connect');
	return peer;
}

/** Connects to an instance with `rawToken`, and completes the handshake as an instance that runs `serves`. */
export async function enterRaw(
	address: TcpNetConnectOpts,
	...serves: readonly string[]
): Promise<RawPeer> {
	const peer = await connectRaw(address);
	const server = nonceIn(await peer.next());
	const client = rawNonce();
	const proof = rawProof('client', server, client);
	peer.send([frameKind.hello, 0, { wire: 2, instance: 'raw', nonce: client, serves, proof }]);
	await peer.next();
	return peer;
}

/** The nonce in a greeting or hello. */
export function nonceIn(frame: RawFrame | undefined): string {
	return (JSON.parse(frame?.body ?? '{}') as { readonly nonce: string }).nonce;
}

/** Proves `rawToken`. */
export function rawProof(role: 'client' | 'server', server: string, client: string): string {
	return proofOf(role, rawToken, { offered: 2, wire: 2, server, client }, nodeHost().crypto);
}

export function rawNonce(): string {
	return freshNonce(nodeHost().crypto);
}

/** Completes the handshake as an instance that runs `serves`. */
export async function admit(peer: RawPeer, ...serves: readonly string[]): Promise<void> {
	const server = rawNonce();
	peer.send([frameKind.greeting, 0, { wire: 2, instance: 'raw', nonce: server }]);
	const proof = rawProof('server', server, nonceIn(await peer.next()));
	peer.send([frameKind.welcome, 0, { serves, proof }]);
}

export interface RawListener {
	readonly host: string;
	readonly port: number;
	/** The next connection, before the handshake. */
	accept(): Promise<RawPeer>;
	/** The next connection, after the handshake as an instance that runs `serves`. */
	admit(...serves: readonly string[]): Promise<RawPeer>;
}

/** Listens like an instance; the test sends all responses. */
export async function listenRaw(opened: AsyncDisposableStack): Promise<RawListener> {
	const server = createServer();
	const peers: RawPeer[] = [];
	let waiting: ((peer: RawPeer) => void) | undefined;
	server.on('connection', (socket) => {
		const peer = opened.use(new RawPeer(socket));
		if (waiting === undefined) peers.push(peer);
		else waiting(peer);
		waiting = undefined;
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	opened.defer(() => void server.close());
	const accept = (): Promise<RawPeer> => {
		const peer = peers.shift();
		if (peer !== undefined) return Promise.resolve(peer);
		return new Promise((resolve) => {
			waiting = resolve;
		});
	};
	return {
		host: '127.0.0.1',
		port: (server.address() as AddressInfo).port,
		accept,
		admit: async (...serves) => {
			const peer = await accept();
			await admit(peer, ...serves);
			return peer;
		},
	};
}
