import { FlotillaError } from 'flotilla';
import { codeOf, NO_SUCH_DATABASE } from './postgres-errors.ts';
import { checkParameters } from './url-parameters.ts';

/** Three parts: all before the hosts, the hosts with their ports, the rest. */
const PARTS = /^(postgres(?:ql)?:\/\/(?:[^/?#]*@)?)([^/?#@]*)(.*)$/s;

/**
 * The servers of a URL, which are a primary and its standbys: `postgres://ann@a:5432,b/shop` names `a:5432` and
 * `b:5432`.
 */
export class Servers {
	/** A URL for each server. The one that accepted the last connection comes first. */
	#urls: readonly string[];

	/**
	 * @param subject Names the URL in errors, which never contain it: it has a password.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: it is no URL of a PostgreSQL server.
	 */
	constructor(url: string, subject: string) {
		const [, start, hosts, rest] = PARTS.exec(url) ?? [];
		if (hosts === undefined) throw rejection(`${subject} does not begin with postgres://`);
		this.#urls = hosts.split(',').map((host) => oneServer(`${start}${host}${rest}`, subject));
	}

	/** Whether the URL names a database. */
	get hasDatabase(): boolean {
		return new URL(this.#urls[0] as string).pathname.length > 1;
	}

	/** The addresses, without user and password. */
	get addresses(): string {
		return this.#urls.map(addressOf).join(',');
	}

	/**
	 * Connects to the first server that accepts. Begins with the last one that did: a former primary that comes
	 * back after a failover may not know yet that it was replaced.
	 */
	async connect<T>(open: (url: string) => Promise<T>): Promise<T> {
		const urls = this.#urls;
		const reasons: string[] = [];
		for (const url of urls) {
			try {
				const connection = await open(url);
				this.#urls = [url, ...urls.filter((other) => other !== url)];
				return connection;
			} catch (error) {
				if (urls.length === 1 || codeOf(error) === NO_SUCH_DATABASE) throw error;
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

/** Removes `target_session_attrs`, because services always need a server that accepts writes. */
function oneServer(text: string, subject: string): string {
	const url = URL.parse(text);
	if (url === null) {
		throw rejection(
			`${subject} has an invalid host or port. In a password, write / as %2F, ? as %3F and # as %23`,
		);
	}
	if ([url.username, url.password, url.pathname].some((part) => !isEncoded(part))) {
		throw rejection(`${subject} has a % that no two hexadecimal digits follow. Write it as %25`);
	}
	checkParameters(url.searchParams, subject);
	url.searchParams.delete('target_session_attrs');
	return url.href;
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

function addressOf(url: string): string {
	const { hostname, port } = new URL(url);
	return `${hostname}:${port === '' ? 5_432 : port}`;
}
