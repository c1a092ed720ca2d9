import { errorTable } from '../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { Address, TlsOptions } from '../host/network.ts';
import { type Tokens, tokensOf } from '../host/secrets.ts';
import { writeWhole } from '../host/whole-file.ts';
import {
	type HttpRequest,
	type HttpResponse,
	type HttpServer,
	serveHttp,
} from '../node/http-server.ts';
import { thisProcess } from '../node/process.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { encodeError } from '../transport/error-body.ts';
import { isLoopback } from '../transport/trust.ts';
import type { Health } from './fleet.ts';
import { runLimits } from './limits.ts';

/** In the data directory of a running process: where its operations port is, for its owner only. */
export const descriptionFile = 'operations.json';

export interface OperationsPortParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** The path of the data directory. */
	readonly directory: string;
	readonly health: () => Promise<Health>;
	/** The name of the app. */
	readonly app: string;
	/** The names of the services that run here. */
	readonly services: readonly string[];
	/** The configured token of operators. */
	readonly adminToken: Tokens | undefined;
	/** Returns the certificate of this process in a mesh. The configured token then counts only on a confidential connection. */
	readonly tls: (() => TlsOptions) | undefined;
	/** Serves `POST /admin/PATH` for an authenticated operator. */
	readonly admin: (path: string, body: string) => Promise<object>;
}

const adminPrefix = 'POST /admin/';

/**
 * The HTTP server for health, metrics and the operator API. Everybody who reaches the port may read health and metrics.
 * The operator API needs the configured token, or the one in `operations.json`, which only the owner of the data
 * directory can read.
 */
export class OperationsPort {
	/** The address as a URL, without a slash at the end. */
	readonly url: string;
	readonly #server: HttpServer;
	readonly #parts: OperationsPortParts;
	readonly #token: string;

	private constructor(server: HttpServer, parts: OperationsPortParts, token: string) {
		this.#token = token;
		this.url = `http://${reachable(server.address)}`;
		this.#server = server;
		this.#parts = parts;
	}

	/** @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE`, or one of the disk. */
	static async open(at: Address, parts: OperationsPortParts): Promise<OperationsPort> {
		const { crypto } = parts.host;
		const token = Buffer.from(crypto.randomBytes(32)).toString('base64url');
		const server = await serveHttp(
			at,
			async (request) => rejectionOfName(request, at) ?? respond(request, token, parts),
			(head) =>
				hasToken(head, token, parts) ? runLimits.adminBodyLength : runLimits.operationsBodyLength,
			parts.tls,
		);
		const port = new OperationsPort(server, parts, token);
		try {
			await port.describe([]);
		} catch (error) {
			server.close();
			throw error;
		}
		return port;
	}

	/** Writes the description. @param aliases The names under which other processes know this one. */
	async describe(aliases: readonly string[]): Promise<void> {
		const { app, services, host, directory } = this.#parts;
		const { url } = this;
		const processId = thisProcess().id;
		const description = { format: 1, app, services, aliases, url, processId, token: this.#token };
		const text = `${JSON.stringify(description)}\n`;
		await writeWhole(host.disk, directory, descriptionFile, text, 0o600);
	}

	async close(): Promise<void> {
		this.#server.close();
		await this.#parts.host.disk.remove(`${this.#parts.directory}/${descriptionFile}`);
	}
}

/**
 * A page can point its own domain at the loopback address, and read what needs no token (DNS rebinding). Its browser then
 * sends that domain.
 */
function rejectionOfName({ route, host }: HttpRequest, at: Address): HttpResponse | undefined {
	if (!isLoopback(at) || route.startsWith(adminPrefix)) return undefined;
	if (/^(?:localhost|[\d.]*|\[[\da-f:.]+\])(?::\d+)?$/i.test(host)) return undefined;
	const message =
		'This port listens on the loopback address. Call it as localhost, or by that address.';
	return failure(new FlotillaError('FLOTILLA_FORBIDDEN', message));
}

async function respond(
	request: HttpRequest,
	token: string,
	parts: OperationsPortParts,
): Promise<HttpResponse> {
	const { telemetry, health, admin } = parts;
	const { route, body } = request;
	switch (route) {
		case 'GET /health/live':
			return json(200, { live: true });
		case 'GET /health/ready': {
			const state = await health();
			return json(state.ready ? 200 : 503, state);
		}
		case 'GET /metrics':
			return {
				status: 200,
				contentType: 'text/plain; version=0.0.4; charset=utf-8',
				body: telemetry.metrics.prometheusText(),
			};
	}
	if (!route.startsWith(adminPrefix)) {
		const known = `GET /health/live, GET /health/ready, GET /metrics, ${adminPrefix}CONTRACT/OPERATION`;
		return json(404, { message: `There is no route ${route}. The routes are: ${known}.` });
	}
	if (!hasToken(request, token, parts)) {
		return failure(new FlotillaError('FLOTILLA_UNAUTHENTICATED', reasonToReject(request, parts)));
	}
	try {
		return json(200, await admin(route.slice(adminPrefix.length), body));
	} catch (error) {
		if (isFlotillaError(error)) return failure(error);
		telemetry.log('error', 'the operator API failed', { route, error: String(error) });
		return failure(new FlotillaError('FLOTILLA_HANDLER_FAILED', String(error)));
	}
}

function reasonToReject(request: HttpRequest, parts: OperationsPortParts): string {
	if (parts.adminToken === undefined) {
		return `This process accepts only the token in its ${descriptionFile}, because it was started without FLOTILLA_ADMIN_TOKEN. Use the address of a gateway.`;
	}
	if (isExposed(request, parts)) {
		return 'In a mesh, operators on other machines need TLS. Set FLOTILLA_MESH_AUTHORITIES to the file with its authorities, or use a tunnel. The network may have seen this token, so replace it.';
	}
	return 'The operator token is missing or wrong.';
}

function isExposed({ isConfidential }: HttpRequest, { tls }: OperationsPortParts): boolean {
	return tls !== undefined && !isConfidential;
}

/** Compares digests in constant time, so that neither the content nor the length of a token leaks. */
function hasToken(request: HttpRequest, token: string, parts: OperationsPortParts): boolean {
	const { crypto } = parts.host;
	const given = crypto.digest(request.authorization ?? '');
	const configured = isExposed(request, parts) ? [] : tokensOf(parts.adminToken);
	const matches = [token, ...configured].map((one) =>
		crypto.equal(given, crypto.digest(`Bearer ${one}`)),
	);
	return matches.includes(true);
}

function failure(error: FlotillaError): HttpResponse {
	const { status } = errorTable[error.code];
	return { status, contentType: 'application/json', body: `${encodeError(error)}\n` };
}

function json(status: number, value: unknown): HttpResponse {
	return { status, contentType: 'application/json', body: `${JSON.stringify(value)}\n` };
}

/** An address that reaches a server bound to all addresses. */
function reachable({ host, port }: Address): string {
	if (host === '0.0.0.0') return `127.0.0.1:${port}`;
	if (host === '::') return `[::1]:${port}`;
	return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
