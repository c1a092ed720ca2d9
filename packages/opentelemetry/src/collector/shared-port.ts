import type { Socket } from 'node:net';
import type { GatewayListener } from '@flotilla/gateway';
import { Budget } from '@flotilla/http';
import { limits } from '../limits.ts';
import type { Receivers } from './receivers.ts';

const beginnings = new Map<string, 'http' | 'grpc'>([
	['POST /v1/', 'http'],
	['PRI * HTT', 'grpc'],
]);
const beginningBytes = 9;
/** How long a connection may wait for its first bytes and for its server. */
const waitMs = 30_000;

/** One port for OTLP over HTTP, OTLP over gRPC and a console. The first bytes of a connection decide. */
export class SharedPort implements AsyncDisposable {
	/** Gets the connections that are not OTLP. */
	readonly others: GatewayListener;
	/** Resolves at the first of them. */
	readonly visited: PromiseWithResolvers<void> = Promise.withResolvers();
	readonly #load: () => Promise<Receivers>;
	readonly #open = new Set<Socket>();
	readonly #connections = new Budget(limits.connections);
	/** Connections for a console that has not started, and how to hand each one over. */
	readonly #waiting = new Map<Socket, () => void>();
	#console: ((socket: Socket) => void) | undefined;
	#receivers: Promise<Receivers> | undefined;

	/** @param load Called at the first connection with OTLP, which most apps in development never get. */
	constructor(listener: GatewayListener, load: () => Promise<Receivers>) {
		this.#load = load;
		const attach = (accept: (socket: Socket) => void): void => {
			this.#console = accept;
			for (const handOver of this.#waiting.values()) handOver();
			this.#waiting.clear();
		};
		const close = async (): Promise<void> => attach((socket) => socket.destroy());
		this.others = {
			address: listener.address,
			url: listener.url,
			attach,
			close,
			[Symbol.asyncDispose]: close,
		};
		listener.attach((socket) => this.#accept(socket));
	}

	async [Symbol.asyncDispose](): Promise<void> {
		for (const socket of this.#open) socket.destroy();
		(await this.#receivers)?.close();
	}

	#accept(socket: Socket): void {
		const { remoteAddress = '' } = socket;
		const destroy = (): void => void socket.destroy();
		const claim = this.#connections.take({ address: remoteAddress }, 1);
		if (claim === undefined) {
			destroy();
			return;
		}
		const timer = setTimeout(destroy, waitMs).unref();
		this.#open.add(socket);
		socket.once('close', () => {
			clearTimeout(timer);
			this.#open.delete(socket);
			this.#waiting.delete(socket);
			claim.release();
		});
		let first = Buffer.alloc(0);
		const onData = (chunk: Buffer): void => {
			first = Buffer.concat([first, chunk]);
			if (first.length < beginningBytes) return;
			socket.off('data', onData).off('end', destroy).pause().unshift(first);
			this.#serverFor(socket, first.toString('latin1', 0, beginningBytes))
				.then((serve) => {
					clearTimeout(timer);
					if (!socket.destroyed) serve(socket);
				})
				.catch(destroy);
		};
		socket.on('error', destroy).on('end', destroy).on('data', onData);
	}

	async #serverFor(socket: Socket, beginning: string): Promise<(socket: Socket) => void> {
		const protocol = beginnings.get(beginning);
		if (protocol !== undefined) {
			this.#receivers ??= this.#load();
			return (await this.#receivers)[protocol];
		}
		this.visited.resolve();
		if (this.#console === undefined)
			await new Promise<void>((resolve) => this.#waiting.set(socket, resolve));
		return () => {
			this.#console?.(socket);
			socket.resume();
		};
	}
}
