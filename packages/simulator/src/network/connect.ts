import { FlotillaError } from 'flotilla';
import type { Address } from 'flotilla/engine';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import { ConnectionEnd, type EndUser, type Segment } from './connection-end.ts';
import type { PortListener } from './machine.ts';
import type { Topology } from './topology.ts';

export interface ConnectRequest<T> {
	readonly process: SimulatedProcess;
	readonly to: Address;
	readonly timeoutMs?: number | undefined;
	readonly carries: PortListener['carries'];
	/** Converts an established connection for the caller. */
	readonly established: (end: ConnectionEnd) => T;
}

const timeoutMsMax = 600_000;
/** The delay before the first retry of a connection request. It doubles each time. */
const handshakeRetryMs = 1_000;

/** Connects like TCP, with three messages. The other side accepts when the third one arrives. */
export function connect<T>(medium: Topology, request: ConnectRequest<T>): Promise<T> {
	const { timeoutMs = 10_000, process } = request;
	if (!(timeoutMs >= 1 && timeoutMs <= timeoutMsMax)) {
		const message = `A connection takes 1 to ${timeoutMsMax} ms, not ${timeoutMs}.`;
		return Promise.reject(new TypeError(message));
	}
	const outcome = Promise.withResolvers<T>();
	// Code of a dead process gets no response, not even a rejection.
	if (process.alive) new Handshake(medium, request, outcome).start(timeoutMs);
	return outcome.promise;
}

class Handshake<T> implements EndUser {
	readonly #medium: Topology;
	readonly #request: ConnectRequest<T>;
	readonly #outcome: PromiseWithResolvers<T>;
	readonly #machine: string;
	readonly #local: Address;
	readonly #remote: Address;
	#stopWaiting: () => void = () => {};
	#ends: { readonly client: ConnectionEnd; readonly server: ConnectionEnd } | undefined;
	#over = false;

	constructor(medium: Topology, request: ConnectRequest<T>, outcome: PromiseWithResolvers<T>) {
		const { process, to } = request;
		this.#medium = medium;
		this.#request = request;
		this.#outcome = outcome;
		const viaLoopback = isLoopback(to.host);
		this.#machine = viaLoopback ? process.machine : to.host;
		const host = viaLoopback ? loopback : process.machine;
		this.#local = { host, port: medium.makeMachine(process.machine).freePort() ?? 0 };
		this.#remote = { host: viaLoopback ? loopback : to.host, port: to.port };
	}

	start(timeoutMs: number): void {
		const { kernel } = this.#medium;
		const { process } = this.#request;
		if (this.#medium.machine(this.#machine) === undefined) {
			kernel.after(0, process, 'connect', this.#machine, () => {
				this.#fail(`getaddrinfo ENOTFOUND ${this.#machine}`);
			});
			return;
		}
		const trueTimeoutMs = process.trueDelayMs(timeoutMs);
		const timer = kernel.after(trueTimeoutMs, process, 'connect', timeoutMs, () => {
			this.#fail(`no response within ${timeoutMs} ms`);
		});
		this.#stopWaiting = () => timer.cancel();
		this.#ask(handshakeRetryMs);
	}

	// Before the connection is established, only the handshake uses it.

	arrived(_segment: Segment): void {}
	acknowledged(): void {}

	lost(reason: string): void {
		this.#fail(reason);
	}

	/** Sends the first message. */
	#ask(retryMs: number): void {
		const { process, to } = this.#request;
		const link = this.#medium.link(process.machine, this.#machine);
		const lost = link.loses(link.next());
		this.#after(link.delayMs(link.next()), undefined, () => {
			if (lost || link.blocked || !this.#medium.isUp(this.#machine)) {
				this.#after(retryMs, undefined, () => this.#ask(retryMs * 2));
				return;
			}
			const listener = this.#listener();
			if (listener === undefined) {
				const reason = `connect ECONNREFUSED ${to.host}:${to.port}`;
				this.#respond(retryMs, () => this.#fail(reason));
				return;
			}
			const acceptor = new Acceptor(listener, () => this.#listener() === listener);
			const client = { process, remote: this.#remote, user: this };
			const server = { process: listener.process, remote: this.#local, user: acceptor };
			this.#ends = ConnectionEnd.pair(this.#medium, client, server);
			acceptor.end = this.#ends.server;
			this.#respond(retryMs, () => this.#establish());
		});
	}

	/** Sends the second message: an acceptance or a rejection. */
	#respond(retryMs: number, run: () => void): void {
		const { process } = this.#request;
		const link = this.#medium.link(this.#machine, process.machine);
		const lost = link.loses(link.next());
		this.#after(link.delayMs(link.next()), process, () => {
			if (lost || link.blocked) {
				this.#after(retryMs, undefined, () => this.#respond(retryMs * 2, run));
			} else {
				run();
			}
		});
	}

	/** Sends the third message. The process may now send data. */
	#establish(): void {
		const client = this.#ends?.client;
		if (client === undefined) return;
		this.#over = true;
		this.#stopWaiting();
		const result = this.#request.established(client);
		client.send({});
		this.#outcome.resolve(result);
	}

	#fail(reason: string): void {
		if (this.#over) return;
		this.#over = true;
		this.#stopWaiting();
		this.#ends?.client.discard();
		this.#ends?.server.discard();
		const { host, port } = this.#request.to;
		const message = `Could not connect to ${host}:${port}: ${reason}.`;
		const error = new FlotillaError('FLOTILLA_CONNECTION_FAILED', message, {
			details: { host, port },
			cause: new Error(reason),
		});
		this.#outcome.reject(error);
	}

	#listener(): PortListener | undefined {
		const { process, to, carries } = this.#request;
		const listener = this.#medium.machine(this.#machine)?.listeners.get(to.port);
		if (listener?.carries !== carries || !listener.process.alive) return undefined;
		const isNear = process.machine === this.#machine;
		return listener.loopbackOnly && !isNear ? undefined : listener;
	}

	#after(delayMs: number, process: SimulatedProcess | undefined, run: () => void): void {
		const { host, port } = this.#remote;
		const { kernel } = this.#medium;
		const from = this.#request.process;
		kernel.after(
			delayMs,
			process,
			'connect',
			port,
			() => {
				if (!this.#over && from.alive) run();
			},
			() => `${from.machine} connects to ${host}:${port}`,
		);
	}
}

/** The accepting end until the third message arrives. */
class Acceptor implements EndUser {
	end: ConnectionEnd | undefined;
	readonly #listener: PortListener;
	readonly #listens: () => boolean;

	constructor(listener: PortListener, listens: () => boolean) {
		this.#listener = listener;
		this.#listens = listens;
	}

	arrived(segment: Segment): void {
		const { end } = this;
		if (end === undefined) return;
		if (!this.#listens()) {
			end.abort({ unread: true });
			return;
		}
		this.#listener.accept(end);
		// The third message contains data that was sent immediately.
		if (segment.sizeBytes > 0 || segment.ends) end.user.arrived(segment);
	}

	lost(): void {}
	acknowledged(): void {}
}

/** The address of both sides of a loopback connection. */
export const loopback = '127.0.0.1';

export function isLoopback(host: string): boolean {
	return host === 'localhost' || host === '::1' || host.startsWith('127.');
}
