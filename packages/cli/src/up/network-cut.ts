import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import type { Feature } from 'flotilla';
import { type FeatureInstance, feature } from 'flotilla/feature';

/**
 * Lets `flotilla drill cut` take this process off the network, without an administrator. Like a firewall that rejects, it
 * breaks all TCP connections in both directions, also those of databases and `fetch`. Only processes of `up` have it.
 */
export class NetworkCut {
	readonly #sockets = new Set<Socket>();
	#untilMs = 0;
	/** The operations port, which stays open. */
	#sparedPort: number | undefined;

	/** Create it before the first connection. */
	constructor() {
		for (const channel of ['net.client.socket', 'net.server.socket']) {
			subscribe(channel, (message) =>
				this.#opened((message as { readonly socket: Socket }).socket),
			);
		}
	}

	readonly feature: Feature = feature({ name: 'networkCut', create: () => this.instance });

	readonly instance: FeatureInstance = {
		admin: async () => {
			const [{ administer }, { CutAdmin, FAULT_TTL_MS }] = await Promise.all([
				import('flotilla/admin'),
				import('./drill-contracts.ts'),
			]);
			return administer(CutAdmin, {
				commands: {
					set: ({ active, sparedPort }) => {
						this.set(active ? FAULT_TTL_MS : 0, sparedPort);
						return { active };
					},
				},
			});
		},
	};

	/** Cuts the network for `forMs` from now; 0 ends a cut. */
	set(forMs: number, sparedPort: number | undefined): void {
		this.#sparedPort = sparedPort;
		this.#untilMs = performance.now() + forMs;
		if (forMs > 0) for (const socket of this.#sockets) this.#break(socket);
	}

	#opened(socket: Socket): void {
		this.#sockets.add(socket);
		socket.once('close', () => this.#sockets.delete(socket));
		// Not at once: `connect` has yet to run, and would revive the socket.
		if (performance.now() < this.#untilMs) process.nextTick(() => this.#break(socket));
	}

	#break(socket: Socket): void {
		if (socket.localPort === this.#sparedPort) return;
		// A socket below TLS may have no listener, and its error would end the process.
		socket.on('error', () => {});
		socket.destroy(Object.assign(new Error('a drill has cut the network'), { code: 'ECONNRESET' }));
	}
}
