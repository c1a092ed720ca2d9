import { type ErrorCode, FlotillaError } from 'flotilla';
import type {
	Address,
	ByteStream,
	ConnectOptions,
	Listener,
	ListenOptions,
	Network,
} from 'flotilla/engine';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import { SimulatedByteStream } from './byte-stream.ts';
import { type Channel, type ChannelListener, SimulatedChannel } from './channel.ts';
import { connect, isLoopback, loopback } from './connect.ts';
import type { ConnectionEnd } from './connection-end.ts';
import type { Machine, PortListener } from './machine.ts';
import type { Topology } from './topology.ts';

/** The network for one process. Everything that it opens ends with the process. */
export class ProcessNetwork implements Network {
	readonly #medium: Topology;
	readonly #process: SimulatedProcess;
	readonly #machine: Machine;

	constructor(medium: Topology, process: SimulatedProcess) {
		this.#medium = medium;
		this.#process = process;
		this.#machine = medium.makeMachine(process.machine);
	}

	listen(options: ListenOptions, accept: (stream: ByteStream) => void): Promise<Listener> {
		return this.#settle(() => {
			rejectTls(options);
			const { address, close } = this.#bind(options, 'bytes', (end) => {
				const stream = new SimulatedByteStream(end);
				try {
					accept(stream);
				} finally {
					// The stream has no owner that would close it.
					if (!stream.started) stream.destroy();
				}
			});
			return { address, close: () => this.#settle(close) };
		});
	}

	connect(options: ConnectOptions): Promise<ByteStream> {
		const { host, port, timeoutMs, tls } = options;
		if (tls !== undefined) return this.#settle(() => rejectTls(options) as never);
		return connect(this.#medium, {
			process: this.#process,
			to: { host, port },
			timeoutMs,
			carries: 'bytes',
			established: (end) => new SimulatedByteStream(end),
		});
	}

	openChannel(options: Address & { readonly timeoutMs?: number }): Promise<Channel> {
		return connect(this.#medium, {
			process: this.#process,
			to: { host: options.host, port: options.port },
			timeoutMs: options.timeoutMs,
			carries: 'messages',
			established: (end) => new SimulatedChannel(end),
		});
	}

	listenChannel(port: number, accept: (channel: Channel) => void): ChannelListener {
		return this.#bind({ host: this.#machine.name, port }, 'messages', (end) => {
			const channel = new SimulatedChannel(end);
			try {
				accept(channel);
			} finally {
				if (!channel.started) channel.destroy();
			}
		});
	}

	#bind(
		wanted: Address,
		carries: PortListener['carries'],
		accept: (end: ConnectionEnd) => void,
	): { readonly address: Address; readonly close: () => void } {
		const { listeners } = this.#machine;
		const address = this.#addressFor(wanted);
		const { port } = address;
		const listener: PortListener = {
			process: this.#process,
			carries,
			loopbackOnly: address.host === loopback,
			accept,
		};
		listeners.set(port, listener);
		const close = (): void => {
			if (listeners.get(port) === listener) listeners.delete(port);
		};
		return { address, close };
	}

	#addressFor({ host, port }: Address): Address {
		const reject = (code: ErrorCode, reason: string): FlotillaError =>
			new FlotillaError(code, `Could not listen on ${host}:${port}: ${reason}.`, {
				details: { host, port },
			});
		const own = host === this.#machine.name || host === '0.0.0.0' || host === '::';
		if (!own && !isLoopback(host)) {
			throw reject('FLOTILLA_ADDRESS_UNAVAILABLE', `this machine is ${this.#machine.name}`);
		}
		if (!Number.isInteger(port) || port < 0 || port > 65_535) {
			throw reject('FLOTILLA_ADDRESS_UNAVAILABLE', 'there is no such port');
		}
		if (this.#machine.listeners.has(port))
			throw reject('FLOTILLA_ADDRESS_IN_USE', 'address already in use');
		const chosen = port === 0 ? this.#machine.freePort() : port;
		if (chosen === undefined) throw reject('FLOTILLA_ADDRESS_UNAVAILABLE', 'no port is free');
		return { host: isLoopback(host) ? loopback : host, port: chosen };
	}

	/** Settles a promise of the process, unless it is dead. */
	#settle<T>(work: () => T): Promise<T> {
		return new Promise((resolve) => {
			if (this.#process.alive) resolve(work());
		});
	}
}

function rejectTls({ tls }: ListenOptions | ConnectOptions): void {
	if (tls === undefined) return;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', 'TLS is not simulated: leave out the options.');
}
