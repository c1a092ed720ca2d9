import { FlotillaError, isFlotillaError } from 'flotilla';
import { CONNECT_TIMEOUT_MS } from './client.ts';
import { codeOf, NO_SUCH_DATABASE } from './postgres-errors.ts';
import { addressOf } from './server-address.ts';
import { parametersOf } from './url-parameters.ts';

/** Three parts: all before the hosts, the hosts with their ports, the rest. */
const PARTS = /^(postgres(?:ql)?:\/\/(?:[^/?#]*@)?)([^/?#@]*)(.*)$/s;

/** A URL, or a function that returns the one with the current credentials. */
export type UrlSource = string | (() => string | Promise<string>);

/**
 * The servers of a URL, which are a primary and its standbys: `postgres://ann@a:5432,b/shop` names `a:5432` and
 * `b:5432`.
 */
export class Servers {
	readonly #source: UrlSource;
	readonly #subject: string;
	#urls: readonly string[] = [];
	/** The address that accepted the last connection. */
	#preferred: string | undefined;

	/**
	 * @param subject Names the URL in errors, which never contain it: it has a password.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: it is no URL of a PostgreSQL server.
	 */
	constructor(source: UrlSource, subject: string) {
		this.#source = source;
		this.#subject = subject;
		if (typeof source !== 'function') this.#urls = urlsOf(source, subject);
	}

	/** The addresses, without user and password. Those of a function are known after `refresh` or `connect`. */
	get addresses(): string {
		return this.#urls.map(addressOf).join(',');
	}

	/** A URL for each server, as of the last `refresh`. */
	get urls(): readonly string[] {
		return this.#urls;
	}

	/** Equal for servers whose connections are interchangeable, as of the last `refresh`. It has no password. */
	get login(): string {
		return this.#urls.map(withoutPassword).join(' ');
	}

	/** Whether a connection to this URL is one to these servers, with their role, database and parameters. */
	includes(url: string): boolean {
		return this.#urls.some((own) => own === url || withoutPassword(own) === withoutPassword(url));
	}

	/** Calls the function. Rejects with `FLOTILLA_DATABASE_UNAVAILABLE` if it fails, or like the constructor. */
	async refresh(): Promise<void> {
		if (typeof this.#source !== 'function') return;
		this.#urls = urlsOf(await request(this.#source, this.#subject), this.#subject);
	}

	/**
	 * Connects to the first server that accepts. Begins with the last one that did: a former primary that comes
	 * back after a failover may not know yet that it was replaced.
	 *
	 * @param preferred Returns the address to try next instead, if it is known.
	 */
	async connect<T>(
		open: (url: string) => Promise<T>,
		preferred?: () => string | undefined,
	): Promise<T> {
		await this.refresh();
		const urls = this.#urls;
		const untried = [...urls];
		const reasons: string[] = [];
		while (untried.length > 0) {
			const first = preferred?.() ?? this.#preferred;
			const index = untried.findIndex((one) => addressOf(one) === first);
			const [url] = untried.splice(Math.max(index, 0), 1) as [string];
			try {
				const connection = await open(url);
				this.#preferred = addressOf(url);
				return connection;
			} catch (error) {
				if (urls.length === 1 || concernsAllServers(error)) throw error;
				const { cause = error } = error as { readonly cause?: unknown };
				reasons.push(`${addressOf(url)}: ${cause instanceof Error ? cause.message : cause}`);
			}
		}
		const cause = new Error(`no server accepts writes (${reasons.join('; ')})`);
		throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', `PostgreSQL: ${cause.message}.`, {
			cause,
		});
	}
}

function concernsAllServers(error: unknown): boolean {
	return codeOf(error) === NO_SUCH_DATABASE || isFlotillaError(error, 'FLOTILLA_CONFIGURATION');
}

async function request(source: () => string | Promise<string>, subject: string): Promise<string> {
	const timeout = Promise.withResolvers<never>();
	const timer = setTimeout(
		() => timeout.reject(new Error(`no result within ${CONNECT_TIMEOUT_MS} ms`)),
		CONNECT_TIMEOUT_MS,
	);
	try {
		return await Promise.race([source(), timeout.promise]);
	} catch (cause) {
		const message = `${subject} is unavailable, because its function failed: ${cause instanceof Error ? cause.message : cause}.`;
		throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message, { cause });
	} finally {
		clearTimeout(timer);
	}
}

/** The parameters `host` and `port` replace the hosts and their ports. A host may be the directory of a socket. */
function urlsOf(url: string, subject: string): readonly string[] {
	const [, start, authority, rest = ''] = PARTS.exec(url) ?? [];
	if (authority === undefined) throw rejection(`${subject} does not begin with postgres://`);
	const parameters = parametersOf(/\?([^#]*)/.exec(rest)?.[1] ?? '', subject);
	// Services always need a server that accepts writes.
	parameters.delete('target_session_attrs');
	const written = authority.split(',').map((one) => /^(.*?)(?::(\d*))?$/s.exec(one) ?? []);
	const hosts =
		parameters.get('host')?.split(',').map(asUrlHost) ?? written.map(([, host]) => host);
	const ports = parameters.get('port')?.split(',') ?? written.map(([, , port]) => port);
	return hosts.map((host, index) => {
		const port = ports.length === 1 ? ports[0] : ports[index];
		const name = host || asUrlHost(process.env.PGHOST ?? 'localhost');
		const server = parsed(`${start}${name}${port ? `:${port}` : ''}${rest}`, subject);
		return Object.assign(server, { search: parameters.toString() }).href;
	});
}

function asUrlHost(host: string): string {
	return host.includes(':') && !host.startsWith('/') ? `[${host}]` : encodeURIComponent(host);
}

function parsed(text: string, subject: string): URL {
	const url = URL.parse(text);
	if (url === null) {
		throw rejection(
			`${subject} has an invalid host or port. In a password, write / as %2F, ? as %3F and # as %23`,
		);
	}
	if ([url.username, url.password, url.hostname, url.pathname].some((part) => !isEncoded(part))) {
		throw rejection(`${subject} has a % that no two hexadecimal digits follow. Write it as %25`);
	}
	return url;
}

function isEncoded(part: string): boolean {
	try {
		decodeURIComponent(part);
		return true;
	} catch {
		return false;
	}
}

function rejection(problem: string): FlotillaError {
	return new FlotillaError('FLOTILLA_CONFIGURATION', `${problem}.`);
}

function withoutPassword(text: string): string {
	const url = new URL(text);
	url.password = '';
	url.searchParams.delete('password');
	return url.href;
}
