import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

/**
 * Servers close connections that are idle for 5 s. A busy client may notice that only after it has
 * written the next request, so it closes idle connections earlier.
 */
const IDLE_MAX_MS = 2_000;

export interface HttpResponse {
	readonly status: number;
	/** The headers, with names in lower case. */
	readonly head: string;
	/** One character for each byte. */
	readonly body: string;
}

/**
 * A keep-alive connection with one request at a time: the part of HTTP/1.1 that the measured
 * servers use. It needs less CPU than Node's clients, which leaves more for the measured server on
 * a small machine.
 */
export class HttpConnection {
	readonly #socket: Socket;
	#usedAtMs = performance.now();
	#received = '';
	#waiting: PromiseWithResolvers<HttpResponse> | undefined;

	private constructor(socket: Socket) {
		this.#socket = socket;
		socket.setNoDelay(true);
		// The lengths of HTTP count bytes.
		socket.setEncoding('latin1');
		socket.on('data', (text: string) => {
			this.#received += text;
			this.#take();
		});
		socket.on('error', (error) => this.#fail(error));
		socket.on('close', () => this.#fail(new Error('the server closed the connection')));
	}

	/** @throws {Error} No server listens on that port. */
	static async open(port: number, localAddress?: string): Promise<HttpConnection> {
		const socket = connect({ port, host: '127.0.0.1', ...(localAddress && { localAddress }) });
		await once(socket, 'connect');
		return new HttpConnection(socket);
	}

	/** Whether it is open and was used recently. */
	get isUsable(): boolean {
		const isFresh = performance.now() - this.#usedAtMs < IDLE_MAX_MS;
		return isFresh && this.#socket.readyState === 'open';
	}

	/** @param request A complete request, with one character for each byte. */
	ask(request: string): Promise<HttpResponse> {
		if (this.#waiting !== undefined) throw new Error('one request at a time');
		this.#waiting = Promise.withResolvers<HttpResponse>();
		const { promise } = this.#waiting;
		if (this.#socket.readyState !== 'open') this.#fail(new Error('the connection is closed'));
		else this.#socket.write(request, 'latin1');
		return promise;
	}

	close(): void {
		this.#socket.destroy();
	}

	#take(): void {
		const response = parse(this.#received);
		if (response === undefined) return;
		const waiting = this.#waiting;
		this.#received = '';
		this.#usedAtMs = performance.now();
		this.#waiting = undefined;
		waiting?.resolve(response);
	}

	#fail(error: Error): void {
		this.#waiting?.reject(error);
		this.#waiting = undefined;
	}
}

/** Parses a response; `undefined` if it is incomplete. */
function parse(text: string): HttpResponse | undefined {
	const headEnd = text.indexOf('\r\n\r\n');
	if (headEnd < 0) return undefined;
	const head = text.slice(0, headEnd).toLowerCase();
	const body = text.slice(headEnd + 4);
	const status = Number(head.slice(9, 12));
	const at = head.indexOf('\r\ncontent-length:');
	if (at >= 0) {
		const length = Number.parseInt(head.slice(at + 17), 10);
		return body.length < length ? undefined : { status, head, body };
	}
	if (!head.includes('\r\ntransfer-encoding: chunked')) return { status, head, body: '' };
	const whole = unchunked(body);
	return whole === undefined ? undefined : { status, head, body: whole };
}

/** Decodes a chunked body (RFC 9112, section 7.1); `undefined` if it is incomplete. */
function unchunked(text: string): string | undefined {
	let whole = '';
	for (let at = 0; ;) {
		const lineEnd = text.indexOf('\r\n', at);
		if (lineEnd < 0) return undefined;
		const length = Number.parseInt(text.slice(at, lineEnd), 16);
		if (length === 0) return text.includes('\r\n', lineEnd + 2) ? whole : undefined;
		const start = lineEnd + 2;
		if (text.length < start + length + 2) return undefined;
		whole += text.slice(start, start + length);
		at = start + length + 2;
	}
}
