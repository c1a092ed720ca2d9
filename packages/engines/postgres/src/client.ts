import { readFile } from 'node:fs/promises';
import type { Duplex } from 'node:stream';
import type { SecureVersion, ConnectionOptions as TlsOptions } from 'node:tls';
import { FlotillaError } from 'flotilla';
import { toolPrefix } from 'flotilla/internal';
import pg from 'pg';
import { speedUpRows } from './data-rows.ts';

/** The default timeout for connecting to a server that does not respond. */
export const CONNECT_TIMEOUT_MS = 10_000;

export interface ClientOptions {
	/** The URL of one server, with checked parameters. Its database is used unless `database` names another. */
	readonly url: string;
	readonly database?: string;
	/** The database if neither names one. Default: the name of the user. */
	readonly fallbackDatabase?: string;
	/** The name of the service. */
	readonly name: string;
	/** Whether no service runs on the connection. */
	readonly isTool?: boolean | undefined;
	/** Creates the socket, for a server in this process. */
	readonly stream?: () => Duplex;
}

export interface OpenClient {
	readonly client: pg.Client;
	/** The process id that the peer has announced; 0 if the URL declares a pooler. A pooler invents it. */
	readonly processId: number;
}

/**
 * Connects and authenticates as libpq would for this URL. The startup message has no settings, because poolers reject
 * or drop them. Rejects with the error of the driver, or with `FLOTILLA_CONFIGURATION`.
 */
export async function openClient(options: ClientOptions): Promise<OpenClient> {
	const url = new URL(options.url);
	const parameters = url.searchParams;
	const mode = sslModeOf(parameters);
	const config = configOf(url, options);
	const plain = () => connect({ ...config, ssl: false }, parameters);
	const encrypted = async () =>
		connect({ ...config, ssl: await tlsOptionsOf(parameters, mode) }, parameters);
	if (mode === 'disable' || config.host?.startsWith('/')) return plain();
	if (mode === 'allow') {
		return plain().catch((error: Error) => {
			if (!/no encryption|\bSSL\b|insecure/i.test(error.message)) throw error;
			return encrypted().catch((second: Error) =>
				Promise.reject(lacksTls(second) ? error : second),
			);
		});
	}
	if (mode !== 'prefer') return encrypted();
	return encrypted().catch((error: Error) => (lacksTls(error) ? plain() : Promise.reject(error)));
}

function lacksTls(error: Error): boolean {
	return error.message === 'The server does not support SSL connections';
}

/** With `sslrootcert` the certificate is always verified, which is stricter than libpq. */
function sslModeOf(parameters: URLSearchParams): string {
	const mode = parameters.get('sslmode') ?? (parameters.has('ssl') ? 'verify-full' : undefined);
	if (mode === 'disable' || mode === 'verify-ca' || mode === 'verify-full') return mode;
	if (parameters.has('sslrootcert')) return 'verify-full';
	const needsTls =
		parameters.get('sslnegotiation') === 'direct' ||
		parameters.get('channel_binding') === 'require';
	if (needsTls) return 'require';
	return mode || (parameters.has('sslcert') ? 'prefer' : 'allow');
}

export function applicationNameOf({ url, name, isTool }: ClientOptions): string {
	const given = new URL(url).searchParams.get('application_name');
	return (isTool ? toolPrefix : '') + (given ?? `flotilla ${name}`);
}

function configOf(url: URL, options: ClientOptions): pg.ClientConfig {
	const { database, fallbackDatabase, stream } = options;
	const get = (parameter: string) => url.searchParams.get(parameter) ?? undefined;
	const timeoutS = get('connect_timeout');
	return {
		...(stream && { stream }),
		host: decodeURIComponent(url.hostname).replace(/^\[(.*)\]$/, '$1'),
		port: Number(url.port),
		user: get('user') ?? decodeURIComponent(url.username),
		password: get('password') ?? decodeURIComponent(url.password),
		database:
			database ?? get('dbname') ?? (decodeURIComponent(url.pathname.slice(1)) || fallbackDatabase),
		application_name: applicationNameOf(options),
		options: get('options'),
		connectionTimeoutMillis: timeoutS === undefined ? CONNECT_TIMEOUT_MS : Number(timeoutS) * 1_000,
		keepAlive: get('keepalives') !== '0',
		keepAliveInitialDelayMillis: Number(get('keepalives_idle') ?? 60) * 1_000,
		enableChannelBinding:
			get('channel_binding') === 'require' || get('channel_binding') === 'prefer',
		sslnegotiation: get('sslnegotiation') === 'direct' ? 'direct' : 'postgres',
	};
}

/** Reads the files for each connection, so that renewed certificates are used. */
async function tlsOptionsOf(parameters: URLSearchParams, mode: string): Promise<TlsOptions> {
	const file = async (name: string): Promise<string | undefined> => {
		const path = parameters.get(name);
		if (path === null || (name === 'sslrootcert' && path === 'system')) return undefined;
		return readFile(path, 'utf8').catch((cause: Error) => {
			const message = `The file of the URL parameter '${name}' cannot be read (${cause.message}). Fix the path, or remove the parameter`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', `${message}.`);
		});
	};
	const version = (name: string) =>
		(parameters.get(name) ?? undefined) as SecureVersion | undefined;
	const ca = await file('sslrootcert');
	return {
		ca,
		cert: await file('sslcert'),
		key: await file('sslkey'),
		crl: await file('sslcrl'),
		passphrase: parameters.get('sslpassword') ?? undefined,
		minVersion: version('ssl_min_protocol_version'),
		maxVersion: version('ssl_max_protocol_version'),
		rejectUnauthorized: mode.startsWith('verify-'),
		// Anybody can get a certificate from a public authority, so there the name is always checked.
		...(mode === 'verify-ca' && ca !== undefined && { checkServerIdentity: () => undefined }),
	};
}

async function connect(config: pg.ClientConfig, parameters: URLSearchParams): Promise<OpenClient> {
	const client = new pg.Client(config);
	speedUpRows(client);
	let processId = 0;
	if (parameters.get('pgbouncer') !== 'true') {
		client.connection.once('backendKeyData', ({ processID }) => {
			processId = processID;
		});
	}
	if (parameters.get('channel_binding') === 'require') requireChannelBinding(client.connection);
	// Without a listener, an error would end the process.
	client.on('error', () => {});
	try {
		await client.connect();
	} catch (error) {
		client.connection.stream.destroy();
		throw error;
	}
	return { client, processId };
}

/** `pg` uses channel binding if the server offers it, but does not insist. No password must reach any other server. */
function requireChannelBinding(connection: pg.Connection): void {
	const reject = (): void => {
		const message =
			'the URL has channel_binding=require, but the server does not authenticate with it';
		connection.emit('error', new Error(message));
		connection.stream.destroy();
	};
	connection.on('authenticationCleartextPassword', reject);
	connection.on('authenticationMD5Password', reject);
	connection.on('authenticationSASL', ({ mechanisms }) => {
		if (!mechanisms.includes('SCRAM-SHA-256-PLUS')) reject();
	});
	connection.once('readyForQuery', reject);
	// The driver checks the signature in this message.
	connection.once('authenticationSASLFinal', () => connection.off('readyForQuery', reject));
}
