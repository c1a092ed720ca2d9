import { errorTable } from '../errors/error-table.ts';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { Address } from '../host/network.ts';
import { writeWhole } from '../host/whole-file.ts';
import {
	type HttpRequest,
	type HttpResponse,
	type HttpServer,
	serveHttp,
} from '../node/http-server.ts';
import { thisProcess } from '../node/process.ts';
import type { OperationsHandler } from '../service/feature.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { Health } from './fleet.ts';
import { runLimits } from './limits.ts';

/** In the data folder of a running process: where its operations port is, for its owner only. */
const descriptionFile = 'operations.json';

export interface OperationsPortParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** The path of the data folder. */
	readonly directory: string;
	readonly health: () => Promise<Health>;
	/** The handlers of the features, by method and path. */
	readonly routes: ReadonlyMap<string, OperationsHandler>;
}

/**
 * The small HTTP server by which operators watch and steer one process: health, metrics, and the routes of
 * features. Everybody who reaches the port may read health and metrics. The other routes need the token in
 * `operations.json`, which only the owner of the data folder can read.
 */
export class OperationsPort {
	/** The address as a URL, without a slash at the end. */
	readonly url: string;
	readonly #server: HttpServer;
	readonly #parts: OperationsPortParts;

	private constructor(server: HttpServer, parts: OperationsPortParts) {
		this.url = `http://${reachable(server.address)}`;
		this.#server = server;
		this.#parts = parts;
	}

	/** @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE`, or one of the disk. */
	static async open(at: Address, parts: OperationsPortParts): Promise<OperationsPort> {
		const { crypto, disk } = parts.host;
		const token = Buffer.from(crypto.randomBytes(32)).toString('base64url');
		const server = await serveHttp(
			at,
			(request) => answer(request, token, parts),
			(head) =>
				head.route.endsWith('/import') && hasToken(head, token, parts.host)
					? runLimits.importBodyLength
					: runLimits.operationsBodyLength,
		);
		const port = new OperationsPort(server, parts);
		try {
			const text = `${JSON.stringify({ format: 1, url: port.url, processId: thisProcess().id, token })}\n`;
			await writeWhole(disk, parts.directory, descriptionFile, text, 0o600);
		} catch (error) {
			server.close();
			throw error;
		}
		return port;
	}

	async close(): Promise<void> {
		this.#server.close();
		await this.#parts.host.disk.remove(`${this.#parts.directory}/${descriptionFile}`);
	}
}

async function answer(
	request: HttpRequest,
	token: string,
	{ host, telemetry, health, routes }: OperationsPortParts,
): Promise<HttpResponse> {
	const { route, query, body } = request;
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
	const handler = routes.get(route);
	if (handler === undefined) {
		const known = ['GET /health/live', 'GET /health/ready', 'GET /metrics', ...routes.keys()];
		return json(404, { error: `There is no ${route}, only ${known.join(', ')}.` });
	}
	if (!hasToken(request, token, host)) {
		return json(401, {
			error: `${route} needs the token in ${descriptionFile} of the data folder.`,
		});
	}
	try {
		return json(200, (await handler({ query, body })) ?? null);
	} catch (error) {
		if (!isFlotillaError(error)) {
			telemetry.log('error', 'a request of an operator failed', { route, error: String(error) });
		}
		const status = isFlotillaError(error) ? errorTable[error.code].status : 500;
		return json(status, { error: (error as Error).message });
	}
}

function hasToken({ authorization = '' }: HttpRequest, token: string, { crypto }: Host): boolean {
	return crypto.equal(crypto.digest(authorization), crypto.digest(`Bearer ${token}`));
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
