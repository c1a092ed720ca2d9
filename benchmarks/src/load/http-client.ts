import { HttpConnection, type HttpResponse } from './http-connection.ts';

export interface HttpRequest {
	readonly method: string;
	/** The path with its query. */
	readonly path: string;
	readonly headers?: Readonly<Record<string, string>>;
	/** The body, sent as JSON. ASCII only. */
	readonly body?: unknown;
	/** A body of JSON that is already encoded, in any characters. */
	readonly bytes?: Buffer;
}

/** An HTTP client with one connection for each concurrent request. */
export class HttpClient {
	readonly port: number;
	readonly #localAddress: string | undefined;
	readonly #idle: HttpConnection[] = [];
	readonly #all = new Set<HttpConnection>();

	/** @param localAddress The address from which it connects, such as `127.0.0.2`. */
	constructor(port: number, localAddress?: string) {
		this.port = port;
		this.#localAddress = localAddress;
	}

	/** @throws {Error} The response is incomplete. */
	async ask(request: HttpRequest): Promise<HttpResponse> {
		const connection = await this.#free();
		const response = await connection.ask(textOf(request));
		this.#idle.push(connection);
		return response;
	}

	/** Returns the JSON of a response, which must have this status. */
	async json(request: HttpRequest, status: number): Promise<unknown> {
		const response = await this.ask(request);
		if (response.status !== status) {
			const { method, path } = request;
			throw new Error(`${method} ${path} returned ${response.status}: ${response.body}`);
		}
		return response.body === '' ? undefined : JSON.parse(response.body);
	}

	close(): void {
		for (const connection of this.#all) connection.close();
	}

	async #free(): Promise<HttpConnection> {
		for (;;) {
			const idle = this.#idle.pop();
			if (idle?.isUsable) return idle;
			if (idle === undefined) break;
			idle.close();
			this.#all.delete(idle);
		}
		const connection = await HttpConnection.open(this.port, this.#localAddress);
		this.#all.add(connection);
		return connection;
	}
}

/** Formats a request for the wire. */
function textOf({ method, path, headers = {}, body, bytes }: HttpRequest): string {
	let text = `${method} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n`;
	for (const [name, value] of Object.entries(headers)) text += `${name}: ${value}\r\n`;
	if (body === undefined && bytes === undefined) return `${text}\r\n`;
	const json = bytes?.toString('latin1') ?? JSON.stringify(body);
	return `${text}content-type: application/json\r\ncontent-length: ${json.length}\r\n\r\n${json}`;
}
