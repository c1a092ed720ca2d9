import { type Web, web } from '../client/web.ts';
import { withCauses } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { type Tokens, tokensOf } from '../host/secrets.ts';
import { decodeError } from '../transport/error-body.ts';
import { type NamedRoute, parseMessage, RunResult, Survey } from './route.ts';

/** The operations port of a process. */
export interface AdminEndpoint {
	/** `HOST:PORT`, or a URL with `http://` or `https://`. */
	readonly url: string;
	/** The operator token of the app, or the token in the `operations.json` of the process. Several are tried in turn. */
	readonly token: Tokens;
	/** Names the process in errors. Default: its URL. */
	readonly name?: string | undefined;
	/** Its instance name and the address of its transport. If it does not respond, it is not reported again under those. */
	readonly aliases?: readonly string[] | undefined;
	/** The services that run there, if they are known: they show which results are incomplete while it does not respond. */
	readonly services?: readonly string[] | undefined;
	/** Whether the process forwards requests to the rest of its app. Default: true. */
	readonly forward?: boolean | undefined;
	/** Replaces the global `fetch`. For a process in a mesh, pass `meshFetch(authorities)` of `flotilla/engine`. */
	readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
	/** For a `url` that stands for several processes: returns their current addresses. Each request uses the first that responds. */
	readonly resolve?: (() => Promise<readonly string[]>) | undefined;
}

/** A process on this machine, as the `operations.json` in its data directory describes it. */
export interface LocalPort {
	/** The path of its data directory. */
	readonly data: string;
	readonly app: string;
	readonly services: readonly string[];
	readonly url: string;
	readonly token: string;
	readonly aliases?: readonly string[] | undefined;
}

/** Makes endpoints for processes on this machine. Each is asked directly, so only one of each app needs to forward. */
export function localEndpoints(ports: readonly LocalPort[]): readonly AdminEndpoint[] {
	return ports.map(({ data, app, services, url, token, aliases }, index) => ({
		aliases,
		services,
		url,
		token,
		name: data,
		forward: ports.findIndex((port) => port.app === app) === index,
	}));
}

/** The time that a forwarding process gets to report that another one has timed out. */
const FORWARDING_MS = 3_000;

/** A process reads only a short body from an unauthenticated client. Neither error has an effect. */
const WRONG_TOKEN_CODES = ['FLOTILLA_UNAUTHENTICATED', 'FLOTILLA_BODY_TOO_LARGE'] as const;

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the URL or the token is malformed. */
export function httpRoute(endpoint: AdminEndpoint): NamedRoute {
	const url = baseUrlOf(endpoint.url);
	const { token, services = [], aliases = [], name = url, forward = true } = endpoint;
	sendableTokens(token);
	const post = async (path: string, request: { readonly timeoutMs: number }): Promise<string> => {
		const timeoutMs = request.timeoutMs + (forward ? FORWARDING_MS : 0);
		let rejection: unknown;
		for (const one of sendableTokens(token)) {
			try {
				const target = {
					url: `${url}/admin/${path}`,
					name,
					token: one,
					fetch: endpoint.fetch ?? web.fetch,
				};
				return await send(target, JSON.stringify(request), timeoutMs);
			} catch (error) {
				if (!WRONG_TOKEN_CODES.some((code) => isFlotillaError(error, code))) throw error;
				rejection = error;
			}
		}
		throw rejection;
	};
	return {
		name,
		services,
		aliases,
		survey: async (request) => {
			const asked = { ...request, forward: forward && request.forward };
			return parseMessage(Survey, await post('survey', asked), 'FLOTILLA_OUTPUT_INVALID');
		},
		run: async (request) =>
			parseMessage(RunResult, await post('run', request), 'FLOTILLA_OUTPUT_INVALID'),
	};
}

/** `fetch` would quote a malformed token in its error. */
function sendableTokens(tokens: Tokens): readonly string[] {
	const all = tokensOf(tokens);
	if (all.every((token) => /^[!-~]*$/.test(token))) return all;
	const message = 'The operator token must consist of printable ASCII characters, without spaces.';
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function baseUrlOf(address: string): string {
	const url = URL.parse(address.includes('://') ? address : `http://${address}`);
	if (url !== null && /^https?:$/.test(url.protocol) && !url.username && !url.password) {
		return `${url.origin}${url.pathname.replace(/\/+$/, '')}`;
	}
	const message =
		'The address of an operations port must be HOST:PORT, or an HTTP URL without credentials.';
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

async function send(
	{
		url,
		name,
		token,
		fetch: request,
	}: Readonly<Record<'url' | 'name' | 'token', string>> & Pick<Web, 'fetch'>,
	body: string,
	timeoutMs: number,
): Promise<string> {
	const controller = new AbortController();
	const cancel = web.setTimer(timeoutMs, () =>
		controller.abort(`no response within ${timeoutMs} ms`),
	);
	let response: Response;
	let text: string;
	try {
		response = await request(url, {
			method: 'POST',
			headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
			body,
			redirect: 'manual',
			signal: controller.signal,
		});
		text = await response.text();
	} catch (cause) {
		const reason = withCauses(cause).at(-1);
		const { code, message = reason } = reason as Partial<Record<'code' | 'message', string>>;
		throw new FlotillaError(
			code === 'ECONNREFUSED' || code === 'ENOTFOUND'
				? 'FLOTILLA_CONNECTION_FAILED'
				: 'FLOTILLA_ADMIN_NO_RESPONSE',
			`The process at ${name} does not respond: ${message || code}.`,
			{ cause },
		);
	} finally {
		cancel();
	}
	if (response.ok) return text;
	throw errorOfResponse(name, response.status, text);
}

function errorOfResponse(name: string, status: number, text: string): FlotillaError {
	if (status === 413) {
		return new FlotillaError(
			'FLOTILLA_BODY_TOO_LARGE',
			`The request is too large for ${name}, or its token is wrong.`,
		);
	}
	try {
		return decodeError(new TextEncoder().encode(text));
	} catch {
		const message = `${name} responded with the status ${status}. Is it the operations port of a process of this version?`;
		return new FlotillaError('FLOTILLA_HTTP_FAILED', message);
	}
}
