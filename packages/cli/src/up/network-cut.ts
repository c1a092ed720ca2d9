import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import type { Feature } from 'flotilla';
import { type FeatureInstance, feature } from 'flotilla/feature';

/** A cut ends by itself unless it is renewed in this time, because the drill may be killed. */
export const CUT_LASTS_MS = 2_000;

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
		operations: {
			'POST /drill/cut': async ({ query }) => {
				this.#sparedPort = Number(query.get('spare'));
				this.#untilMs = performance.now() + CUT_LASTS_MS;
				for (const socket of this.#sockets) this.#break(socket);
				return [];
			},
			'DELETE /drill/cut': async () => {
				this.#untilMs = 0;
				return [];
			},
		},
	};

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
