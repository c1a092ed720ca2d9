import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';

/** The silence after which the operating system probes the connection. gRPC servers punish frequent pings. */
const KEEP_ALIVE_MS = 30_000;
const CONNECT_TIMEOUT_MS = 10_000;
const PING_TIMEOUT_MS = 2_000;

/** One HTTP/2 connection to a server, which is opened on demand and replaced when it ends. */
export class GrpcConnection {
	readonly #origin: string;
	/** Also those that only finish their streams. */
	readonly #sessions = new Set<ClientHttp2Session>();
	readonly #pinged = new WeakSet<ClientHttp2Session>();
	#current:
		| { readonly session: ClientHttp2Session; readonly connected: Promise<unknown> }
		| undefined;

	constructor(origin: string) {
		this.#origin = origin;
	}

	/** Rejects with the error of the socket. */
	async session(): Promise<ClientHttp2Session> {
		if (this.#current?.session.closed || this.#current?.session.destroyed)
			this.#current = undefined;
		this.#current ??= this.#open();
		const { session, connected } = this.#current;
		await connected;
		return session;
	}

	/** Call it after a request got no response. Later requests get a new connection if this one is dead. */
	suspect(session: ClientHttp2Session): void {
		if (session.closed || session.destroyed || this.#pinged.has(session)) return;
		this.#pinged.add(session);
		const timer = setTimeout(() => session.close(), PING_TIMEOUT_MS).unref();
		session.ping(() => {
			clearTimeout(timer);
			setTimeout(() => this.#pinged.delete(session), KEEP_ALIVE_MS).unref();
		});
	}

	close(): void {
		for (const session of this.#sessions) session.destroy();
	}

	#open() {
		const session = connect(this.#origin, { settings: { enablePush: false } }, (_, socket) =>
			socket.setKeepAlive(true, KEEP_ALIVE_MS),
		);
		this.#sessions.add(session);
		// Each stream gets the error too.
		session.on('error', () => {}).once('close', () => this.#sessions.delete(session));
		const connected = once(session, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
		connected.catch(() => session.destroy());
		return { session, connected };
	}
}
