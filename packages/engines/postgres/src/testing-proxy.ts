// A TCP proxy that counts the traffic of PostgreSQL's clients, and can delay it or break it. It reads the message
// format of https://www.postgresql.org/docs/current/protocol-message-formats.html, so it does not support TLS.
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** The totals of all connections. */
export interface Traffic {
	/** How often a client has sent something after it received something. */
	roundTrips: number;
	/** Completed statements, except those that begin or end a transaction or a savepoint. */
	statements: number;
	/** Transactions and savepoints that were rolled back, by the client or by an error. */
	rollbacks: number;
}

export interface PostgresProxy extends Disposable {
	/** The URL of the database through the proxy. */
	readonly url: string;
	/** How often the clients have sent something, also without waiting for a response. */
	readonly packets: number;
	/** The completed statements that `traffic` leaves out, such as `BEGIN` and `COMMIT`. */
	readonly controls: number;
	traffic(): Traffic;
	/** Causes a fault once, when a client sends the word. */
	breakAt(word: string, fault: Fault): void;
	/** Announces a false process id to later clients, as the proxies of some providers do. */
	inventProcessIds(): void;
}

export type Fault = 'cut' | 'deliver and cut' | 'swallow';

/** A message begins with one byte for its type and four for its length. */
const HEADER_BYTES = 5;
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');
/** The header of the message that has the process id. */
const BACKEND_KEY = Buffer.from('4b0000000c', 'hex');
const TRANSACTION_CONTROL = /^(?:BEGIN|START|COMMIT|ROLLBACK|SAVEPOINT|RELEASE)/;

/** @param delayMs The time that the proxy adds to each round trip. */
export async function openPostgresProxy(url: string, delayMs = 0): Promise<PostgresProxy> {
	const { hostname, port } = new URL(url);
	const traffic: Traffic = { roundTrips: 0, statements: 0, rollbacks: 0 };
	const clients = new Set<Socket>();
	let packets = 0;
	let controls = 0;
	let inventsIds = false;
	let planned: { readonly word: string; readonly fault: Fault } | undefined;
	const faultOf = (bytes: Buffer): Fault | undefined => {
		if (planned === undefined || !bytes.includes(planned.word)) return undefined;
		const { fault } = planned;
		planned = undefined;
		return fault;
	};
	const proxy = createServer({ noDelay: true }, (client) => {
		const server = connect({ host: hostname, port: Number(port || 5432), noDelay: true });
		clients.add(client);
		for (const socket of [client, server]) {
			socket.on('error', () => {});
			socket.on('close', () => {
				clients.delete(client);
				client.destroy();
				server.destroy();
			});
		}
		const counter = new ConnectionCounter(traffic, () => controls++);
		let isCutAtResponse = false;
		client.on('data', (bytes: Buffer) => {
			packets++;
			counter.sent(bytes);
			const fault = faultOf(bytes);
			isCutAtResponse ||= fault === 'deliver and cut';
			if (fault === 'cut') client.destroy();
			else if (fault !== 'swallow') server.write(bytes);
		});
		const respond = (bytes: Buffer): void => {
			counter.received(bytes);
			const key = inventsIds ? bytes.indexOf(BACKEND_KEY) : -1;
			if (key !== -1) bytes.writeInt32BE(-1, key + HEADER_BYTES);
			// The response shows that the server got the word, but the client never sees it.
			if (isCutAtResponse) client.destroy();
			else client.write(bytes);
		};
		// Timers of the same duration fire in order.
		server.on('data', delayMs === 0 ? respond : (bytes) => setTimeout(respond, delayMs, bytes));
	});
	await once(proxy.listen(0, '127.0.0.1'), 'listening');
	const host = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
	return {
		url: Object.assign(new URL(url), { host }).href,
		get packets() {
			return packets;
		},
		get controls() {
			return controls;
		},
		traffic: () => ({ ...traffic }),
		breakAt: (word, fault) => {
			planned = { word, fault };
		},
		inventProcessIds: () => {
			inventsIds = true;
		},
		[Symbol.dispose]: () => {
			proxy.close();
			for (const client of clients) client.destroy();
		},
	};
}

/** Adds the traffic of one connection to the totals. */
class ConnectionCounter {
	readonly #traffic: Traffic;
	readonly #onControl: () => void;
	#unread: Buffer = Buffer.alloc(0);
	#awaitsResponse = false;
	#requestedTls = false;
	/** Whether an error has already counted as the rollback of the current transaction. */
	#hasFailed = false;

	constructor(traffic: Traffic, onControl: () => void) {
		this.#onControl = onControl;
		this.#traffic = traffic;
	}

	sent(bytes: Buffer): void {
		if (!this.#awaitsResponse) this.#traffic.roundTrips++;
		this.#awaitsResponse = true;
		this.#requestedTls = bytes.equals(SSL_REQUEST);
	}

	received(bytes: Buffer): void {
		this.#awaitsResponse = false;
		// The server rejects TLS with a single byte instead of a message.
		if (this.#requestedTls) return;
		let unread = Buffer.concat([this.#unread, bytes]);
		while (unread.length >= HEADER_BYTES && unread.length > unread.readInt32BE(1)) {
			const end = 1 + unread.readInt32BE(1);
			this.#count(unread.toString('latin1', 0, 1), unread.subarray(HEADER_BYTES, end));
			unread = unread.subarray(end);
		}
		this.#unread = unread;
	}

	#count(type: string, body: Buffer): void {
		if (type === 'E') {
			if (!this.#hasFailed) this.#traffic.rollbacks++;
			this.#hasFailed = true;
		} else if (type === 'C') {
			const tag = body.toString('latin1');
			if (TRANSACTION_CONTROL.test(tag)) this.#onControl();
			else this.#traffic.statements++;
			if (tag.startsWith('ROLLBACK') && !this.#hasFailed) this.#traffic.rollbacks++;
			this.#hasFailed = false;
		} else if (type === 'Z' && body.toString('latin1') === 'I') {
			this.#hasFailed = false;
		}
	}
}
