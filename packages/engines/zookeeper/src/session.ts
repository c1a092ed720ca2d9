import type { Socket } from 'node:net';
import zookeeper, { type Client } from 'node-zookeeper-client';

const { CreateMode, Exception, State } = zookeeper;

/** How long a server may be silent before the session moves to the next one. */
const SILENCE_MS = 3_000;

/**
 * The client has no read timeout, keeps half a response across connections, and throws on a handshake response once
 * it closes. This class works around these defects.
 */
interface Internals {
	readonly connectionManager: {
		readonly socket?: Socket;
		pendingBuffer: unknown;
		onSocketData(): void;
	};
}

type Request<T> = (done: (error: object | null, value?: T) => void) => void;

/** One session, across connections. A request for a node that does not exist resolves with `undefined`. */
export class Session {
	readonly #client: Client & Internals;
	/** Runs while no server responds. */
	#absence: NodeJS.Timeout | undefined;
	#hasEnded = false;

	constructor(servers: string, timeoutMs: number) {
		const client = zookeeper.createClient(servers, { sessionTimeout: timeoutMs, spinDelay: 500 });
		this.#client = client as Client & Internals;
		client.on('connected', () => clearTimeout(this.#absence));
		client.on('disconnected', () => this.#awaitServer());
		client.on('expired', () => this.end());
		client.connect();
		this.#awaitServer();
	}

	/** Its ephemeral nodes are then gone, or will be. */
	get hasEnded(): boolean {
		return this.#hasEnded;
	}

	/** The timeout that the server has granted. */
	get timeoutMs(): number {
		return this.#client.getSessionTimeout();
	}

	/** Creates an ephemeral sequential node, and its parents. Returns its path. */
	async append(parent: string, start: string, data: Buffer): Promise<string> {
		// Another session may delete the empty parent between the two requests.
		for (;;) {
			const path = await this.#send<string>((done) =>
				this.#client.create(`${parent}/${start}`, data, CreateMode.EPHEMERAL_SEQUENTIAL, done),
			);
			if (path !== undefined) return path;
			await this.#send((done) => this.#client.mkdirp(parent, done));
		}
	}

	/** Says whether the node exists. */
	async write(path: string, data: Buffer): Promise<boolean> {
		return (await this.#send((done) => this.#client.setData(path, data, done))) !== undefined;
	}

	/** Reads a node, and the number of the transaction that created it. */
	read(path: string): Promise<{ readonly data: Buffer; readonly zxid: number } | undefined> {
		return this.#send((done) =>
			this.#client.getData(path, (error, data, stat) =>
				done(error, stat && { data, zxid: Number(stat.czxid.readBigInt64BE()) }),
			),
		);
	}

	async children(path: string): Promise<readonly string[]> {
		return (await this.#send<string[]>((done) => this.#client.getChildren(path, done))) ?? [];
	}

	/** Resolves when a node is gone, or `signal` aborts. A watch on its children ignores writes of its data. */
	async deletion(path: string, signal: AbortSignal): Promise<void> {
		signal.throwIfAborted();
		const { promise, resolve } = Promise.withResolvers<unknown>();
		signal.addEventListener('abort', resolve);
		try {
			if (await this.#send((done) => this.#client.getChildren(path, resolve, done))) await promise;
		} finally {
			signal.removeEventListener('abort', resolve);
		}
	}

	/** Deletes a node, unless it has children. */
	async remove(path: string): Promise<void> {
		await this.#send((done) => this.#client.remove(path, done));
	}

	end(): void {
		if (this.#hasEnded) return;
		this.#hasEnded = true;
		clearTimeout(this.#absence);
		// The client can close only after the turn in which it began to connect.
		setImmediate(() => {
			const isConnected = this.#client.getState() === State.SYNC_CONNECTED;
			this.#client.close();
			if (!isConnected) {
				// For a connection that the client has scheduled already.
				this.#client.connectionManager.onSocketData = () => this.#disconnect();
				this.#disconnect();
			}
			setTimeout(() => this.#disconnect(), SILENCE_MS).unref();
		});
	}

	/** A server that has lost its data rejects the session without saying so. All holders know of their loss by then. */
	#awaitServer(): void {
		this.#client.connectionManager.pendingBuffer = null;
		clearTimeout(this.#absence);
		this.#absence = setTimeout(() => this.end(), Math.max(this.timeoutMs, SILENCE_MS)).unref();
	}

	#disconnect(): void {
		this.#client.connectionManager.socket?.destroy();
	}

	#send<T>(request: Request<T>): Promise<T | undefined> {
		return new Promise((resolve, reject) => {
			if (this.#hasEnded) throw new Error('The session on ZooKeeper has ended.');
			const silence = setTimeout(() => {
				reject(new Error(`ZooKeeper was silent for ${SILENCE_MS} ms.`));
				this.#disconnect();
			}, SILENCE_MS);
			request((error, value) => {
				clearTimeout(silence);
				const { code } = (error ?? {}) as { readonly code?: number };
				if (!error || code === Exception.NO_NODE || code === Exception.NOT_EMPTY)
					resolve(error ? undefined : value);
				else reject(new Error(`A request to ZooKeeper failed: ${error}`));
			});
		});
	}
}
