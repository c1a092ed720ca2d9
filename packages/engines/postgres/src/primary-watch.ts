import { type FlotillaError, sql } from 'flotilla';
import type { PostgresConnection } from './connection.ts';
import { addressOf } from './server-address.ts';
import { startOf } from './server-run.ts';

/** The interval of the checks. A request that two of them see is slow enough to look for another primary. */
const CHECK_MS = 500;

/** How long a primary may take for a login, once another server claims to have replaced it. */
const LOGIN_MS = 1_000;

/** The name of a WAL file begins with its timeline in eight hexadecimal digits. Each promotion begins a later one. */
const selectTimeline = sql`select left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) as timeline`;

/** The way of one service to the servers. */
export interface Route {
	/** Returns a URL for each server, with the current credentials. */
	urls(): Promise<readonly string[]>;
	/** Rejects if the server accepts no writes. @param isProbe Whether no service will use the connection. */
	open(url: string, isProbe: boolean): Promise<PostgresConnection>;
}

/** One run of a server that accepts writes. */
interface Primary {
	readonly address: string;
	readonly start: string;
	/** `undefined` if the server does not tell. */
	readonly timeline: number | undefined;
}

/** A connection, from the begin of its login. */
interface Watched {
	readonly address: string;
	readonly route: Route;
	readonly abandonLogin: (error: Error) => void;
	connection: PostgresConnection | undefined;
	/** The login or request that the last check has seen. */
	awaited: object | undefined;
}

/**
 * Follows a failover among the servers of one URL, for all services of a process. A primary that has lost its power or its network
 * closes no connection, and its silence looks like a slow statement. So while a request waits, this looks for a server that accepts
 * writes on a later timeline. If there is one, and the primary accepts no login either, it closes all connections to the others.
 */
export class PrimaryWatch {
	#primary: Primary | undefined;
	/** Such a server may return, and still accept writes that its successor would never get. */
	#replaced: readonly Primary[] = [];
	readonly #watched = new Set<Watched>();
	readonly #probed = new Set<string>();
	#timer: NodeJS.Timeout | undefined;

	/** The address of the last known primary. */
	get address(): string | undefined {
		return this.#primary?.address;
	}

	/** Opens a connection. Also rejects if its server has been replaced, or is replaced during the login. */
	async open(url: string, route: Route): Promise<PostgresConnection> {
		const { promise: abandoned, reject: abandonLogin } = Promise.withResolvers<never>();
		const address = addressOf(url);
		const watched: Watched = {
			address,
			route,
			abandonLogin,
			connection: undefined,
			awaited: undefined,
		};
		this.#watched.add(watched);
		this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref();
		const opened = route.open(url, false);
		try {
			const connection = await Promise.race([opened, abandoned]);
			const primary = await Promise.race([this.#identify(connection), abandoned]);
			if (this.#isReplaced(primary)) throw replaced();
			watched.connection = connection;
			this.#follow(primary);
			return connection;
		} catch (error) {
			this.#watched.delete(watched);
			discard(opened);
			throw error;
		}
	}

	async #identify(connection: PostgresConnection): Promise<Primary> {
		const found = { address: addressOf(connection.url), start: startOf(connection) };
		if (this.#primary !== undefined && isSameRun(this.#primary, found)) return this.#primary;
		try {
			const { rows } = await connection.execute(selectTimeline);
			return { ...found, timeline: Number.parseInt(String(rows[0]?.timeline), 16) };
		} catch (error) {
			if (connection.isLost) throw error;
			return { ...found, timeline: undefined };
		}
	}

	#isReplaced(primary: Primary): boolean {
		return this.#replaced.some((one) => isSameRun(one, primary));
	}

	#follow(next: Primary): void {
		const former = this.#primary;
		this.#primary = next;
		if (former === undefined || !succeeds(next, former)) return;
		const others = this.#replaced.filter(({ address }) => address !== former.address);
		this.#replaced = [...others, former];
		for (const { address, connection, abandonLogin } of this.#watched) {
			if (address === next.address) continue;
			if (connection === undefined) abandonLogin(replaced());
			else void connection.close(replacement);
		}
	}

	#check(): void {
		let slow: Watched | undefined;
		for (const watched of this.#watched) {
			const { connection } = watched;
			const awaited = connection === undefined ? watched : connection.awaited;
			if (connection?.isLost) this.#watched.delete(watched);
			else if (awaited !== undefined && awaited === watched.awaited) slow = watched;
			watched.awaited = awaited;
		}
		if (slow !== undefined) this.#search(slow.route).catch(() => {});
		if (this.#watched.size > 0) return;
		clearInterval(this.#timer);
		this.#timer = undefined;
	}

	async #search(route: Route): Promise<void> {
		const primary = this.#primary;
		if (primary?.timeline === undefined) return;
		const urls = await route.urls();
		const own = urls.find((url) => addressOf(url) === primary.address);
		if (own === undefined) return;
		const tryOne = async (url: string): Promise<void> => {
			const other = await this.#probe(url, route);
			if (other === undefined || !succeeds(other, primary) || this.#isReplaced(other)) return;
			if (!(await responds(own, route)) && this.#primary === primary) this.#follow(other);
		};
		await Promise.all(urls.filter((url) => url !== own).map(tryOne));
	}

	/** Returns `undefined` for a standby, and for a server that cannot be reached or has yet to respond to the last probe. */
	async #probe(url: string, route: Route): Promise<Primary | undefined> {
		const address = addressOf(url);
		if (this.#probed.has(address)) return undefined;
		this.#probed.add(address);
		const opened = route.open(url, true);
		try {
			return await this.#identify(await opened);
		} catch {
			return undefined;
		} finally {
			this.#probed.delete(address);
			discard(opened);
		}
	}
}

function isSameRun(one: Primary, other: Omit<Primary, 'timeline'>): boolean {
	return one.address === other.address && one.start === other.start;
}

function succeeds(next: Primary, former: Primary): boolean {
	return next.address !== former.address && (next.timeline ?? 0) > (former.timeline ?? Infinity);
}

/** Whether a server accepts a login, or only lacks the room for it. */
function responds(url: string, route: Route): Promise<boolean> {
	const { promise, resolve } = Promise.withResolvers<boolean>();
	const timer = setTimeout(resolve, LOGIN_MS, false).unref();
	const opened = route.open(url, true);
	opened.then(
		() => resolve(true),
		(error: Partial<FlotillaError>) => resolve(error.details?.isCrowded === true),
	);
	discard(opened);
	return promise.finally(() => clearTimeout(timer));
}

function discard(opened: Promise<PostgresConnection>): void {
	opened.then((connection) => connection.close()).catch(() => {});
}

const replacement = 'a promoted standby has replaced the server';

function replaced(): Error {
	return new Error(`${replacement}. To use it again, restart it or this process`);
}
