import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

/** An external service on a free port, and the requests that it received. */
export class Upstream implements AsyncDisposable {
	readonly origin: string;
	readonly requests: IncomingMessage[] = [];
	readonly server: Server;

	private constructor(server: Server) {
		this.server = server;
		this.origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
		server.prependListener('request', (request: IncomingMessage) => this.requests.push(request));
	}

	static async open(listener: RequestListener): Promise<Upstream> {
		const server = createServer(listener).listen(0, '127.0.0.1');
		await once(server, 'listening');
		return new Upstream(server);
	}

	/** Listens again on the same port, after it was disposed. */
	async restart(): Promise<void> {
		await once(this.server.listen(Number(new URL(this.origin).port), '127.0.0.1'), 'listening');
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.server.closeAllConnections();
		if (!this.server.listening) return;
		this.server.close();
		await once(this.server, 'close');
	}
}
