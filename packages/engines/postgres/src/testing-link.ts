// The network between two regions: a TCP proxy on loopback for any protocol.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface TestLink extends Disposable {
	/** The port that leads to the far end. */
	readonly port: number;
	/** Lets nothing through and closes no connection, so both ends get only silence. */
	cut(): void;
	/** Delivers what was sent in the meantime, as the retransmissions of TCP do. */
	heal(): void;
}

/** @param farPort A port of `127.0.0.1`. @param roundTripMs Half of it delays each direction. */
export async function openLink(farPort: number, roundTripMs = 0): Promise<TestLink> {
	const sockets = new Set<Socket>();
	let held: (() => void)[] | undefined;
	const arrive = (deliver: () => void): void => void (held ? held.push(deliver) : deliver());
	// Timers of the same duration fire in order.
	const send =
		roundTripMs === 0
			? arrive
			: (deliver: () => void) => void setTimeout(arrive, roundTripMs / 2, deliver);
	const forward = (from: Socket, to: Socket): void => {
		sockets.add(from);
		from.on('error', () => {});
		from.on('data', (bytes) => send(() => to.write(bytes)));
		from.on('close', () => {
			sockets.delete(from);
			send(() => to.destroySoon());
		});
	};
	const server = createServer({ noDelay: true }, (near) => {
		const far = connect({ host: '127.0.0.1', port: farPort, noDelay: true });
		forward(near, far);
		forward(far, near);
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return {
		port: (server.address() as AddressInfo).port,
		cut() {
			held ??= [];
		},
		heal() {
			const waiting = held ?? [];
			held = undefined;
			for (const deliver of waiting) deliver();
		},
		[Symbol.dispose]() {
			server.close();
			for (const socket of sockets) socket.destroy();
		},
	};
}
