import { hash, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { FlotillaError, isDeclaredError, type Service } from 'flotilla';
import type { FeatureParts } from 'flotilla/feature';
import { isTenant, type Operation, TraceContext } from 'flotilla/internal';
import { derivedKey, type EventIntake, servicePrincipal } from 'flotilla/internal/connectors';
import { idempotencyKeyOf } from '../idempotency-key.ts';
import { isBug, problemOf } from '../problem.ts';
import { parseStrictJson } from '../strict-json.ts';
import { sidecarLimits } from './limits.ts';
import type { ServerProcessParts } from './server-process.ts';

export interface EndpointParts extends Pick<ServerProcessParts, 'log'> {
	readonly token: string;
	readonly emit: EventIntake['emit'];
	readonly invoke: FeatureParts['calls']['invoke'];
}

type RequestHeaders = Readonly<Record<string, string>>;

const ORIGIN = { kind: 'service' } as const;
const setBy = 'fixed for a sidecar';
const BOUNDS = { depth: { max: 100, setBy }, entries: { max: 1_000_000, setBy } };

/** Takes the calls and the events of one server: `POST /call/SERVICE/OPERATION` and `POST /events`. */
export class SidecarEndpoint {
	readonly #name: string;
	readonly #parts: EndpointParts;
	/** The operations of the needed services, by path. */
	readonly #operations: ReadonlyMap<string, Operation>;
	readonly #server = createServer((request, response) => void this.#respond(request, response));

	constructor({ contract, needs }: Service, parts: EndpointParts) {
		this.#name = contract.name;
		this.#parts = parts;
		this.#operations = new Map(
			Object.entries(needs).flatMap(([need, { operations }]) =>
				[...operations.values()]
					.filter(({ streaming, files }) => !streaming && files === undefined)
					.map((operation) => [`/call/${need}/${operation.name}`, operation] as const),
			),
		);
	}

	/** For a server on this machine. */
	get url(): string {
		const { address, port } = this.#server.address() as AddressInfo;
		return `http://${address.includes(':') ? `[${address}]` : address}:${port}`;
	}

	async listen(address: string): Promise<void> {
		const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
		await once(this.#server.listen(Number(port), host), 'listening');
	}

	async close(): Promise<void> {
		if (!this.#server.listening) return;
		const closed = once(this.#server.close(), 'close');
		this.#server.closeAllConnections();
		await closed;
	}

	async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
		const headers = request.headers as RequestHeaders;
		const operation = this.#operations.get(request.url ?? '');
		const left = new AbortController();
		response.once('close', () => response.writableEnded || left.abort());
		try {
			this.#admit(request, operation);
			const body = await bodyOf(request);
			const tenant = tenantOf(headers['flotilla-tenant']);
			const output = await (operation === undefined
				? this.#parts.emit({ headers, body })
				: this.#call(operation, { headers, body, tenant, signal: left.signal }));
			if (output === undefined) response.writeHead(204).end();
			else
				response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(output));
		} catch (error) {
			const traceId = TraceContext.parse(headers.traceparent, undefined)?.traceId;
			const problem = problemOf(error, traceId ?? 'unknown', operation);
			if (isBug(problem.status) && !isDeclaredError(error))
				this.#parts.log('warn', 'a request of the server has failed', { error: String(error) });
			response
				.writeHead(problem.status, { 'content-type': 'application/problem+json' })
				.end(JSON.stringify(problem));
		}
	}

	#admit({ method, url, headers }: IncomingMessage, operation: Operation | undefined): void {
		const digest = (text = ''): Buffer => hash('sha256', text, 'buffer');
		if (!timingSafeEqual(digest(headers.authorization), digest(`Bearer ${this.#parts.token}`))) {
			const message = "The request lacks the header 'Authorization: Bearer SIDECAR_TOKEN'.";
			throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
		}
		if (method === 'POST' && (operation !== undefined || url === '/events')) return;
		const message = `The sidecar of '${this.#name}' takes only POST, at /events and at /call/NEED/OPERATION for its \`needs\`, without streams and files.`;
		throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', message);
	}

	/** The server acts as itself, whichever principal its own caller has. Only a tenant needs a principal. */
	#call(
		operation: Operation,
		request: {
			readonly headers: RequestHeaders;
			readonly body: Buffer;
			readonly tenant: string | undefined;
			readonly signal: AbortSignal;
		},
	): Promise<unknown> {
		const { headers, body, tenant, signal } = request;
		const idempotencyKey = idempotencyKeyOf(headers['idempotency-key']);
		const isCommand = operation.kind === 'command';
		if (isCommand && !operation.idempotent && idempotencyKey === undefined) {
			const message = `${operation.address} needs an Idempotency-Key header that is the same on each attempt.`;
			throw new FlotillaError('FLOTILLA_IDEMPOTENCY_KEY_INVALID', message);
		}
		// A derived key is reserved, so neither a guest nor another server reaches its record.
		const digest = hash(
			'sha256',
			JSON.stringify([this.#name, tenant, idempotencyKey]),
			'base64url',
		);
		const keyed = isCommand && idempotencyKey !== undefined;
		const input = body.length === 0 ? undefined : parseStrictJson(body, BOUNDS);
		return this.#parts.invoke(operation, operation.input && (input ?? {}), {
			principal: tenant === undefined ? undefined : servicePrincipal(this.#name, tenant),
			peer: this.#name,
			wire: true,
			signal,
			...(keyed && { idempotencyKey: derivedKey(digest, ORIGIN), origin: ORIGIN }),
			trace: TraceContext.parse(headers.traceparent, headers.tracestate),
			timeoutMs: timeoutOf(headers['flotilla-timeout-ms']),
		});
	}
}

function tenantOf(header: string | undefined): string | undefined {
	if (header === undefined) return undefined;
	try {
		const tenant = decodeURIComponent(header);
		if (isTenant(tenant) && /^[!-~]+$/.test(header)) return tenant;
	} catch {
		// The error follows.
	}
	const message = 'Flotilla-Tenant must have 1 to 255 characters, as percent-encoded UTF-8.';
	throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', message);
}

function timeoutOf(header: string | undefined): number | undefined {
	if (header === undefined) return undefined;
	if (/^\d{1,9}$/.test(header)) return Number(header);
	const message = 'Flotilla-Timeout-Ms must be a whole number of milliseconds.';
	throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', message);
}

/** Reads a body that is too large to its end, so that its sender gets the response. */
async function bodyOf(request: IncomingMessage): Promise<Buffer> {
	const { requestBytes } = sidecarLimits;
	const chunks: Buffer[] = [];
	let bytes = 0;
	for await (const chunk of request) {
		bytes += chunk.length;
		if (bytes <= requestBytes) chunks.push(chunk);
	}
	if (bytes <= requestBytes) return Buffer.concat(chunks);
	throw new FlotillaError('FLOTILLA_BODY_TOO_LARGE', `The body has over ${requestBytes} bytes.`);
}
