import { FlotillaError } from 'flotilla';

const ANY = /^/;
const INTEGER = /^\d{1,6}$/;
const TLS_VERSION = /^TLSv1\.[23]$/;

/**
 * The supported parameters of a URL, with their values
 * (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-PARAMKEYWORDS).
 */
const supported: Readonly<Record<string, RegExp | readonly string[]>> = {
	application_name: ANY,
	channel_binding: ['disable', 'prefer', 'require'],
	client_encoding: /^utf-?8$/i,
	connect_timeout: INTEGER,
	dbname: ANY,
	default_transaction_isolation: /^[a-z ]+$/,
	fallback_application_name: ANY,
	gssencmode: ['disable', 'prefer'],
	host: ANY,
	keepalives: ['0', '1'],
	keepalives_idle: INTEGER,
	load_balance_hosts: ['disable'],
	options: ANY,
	password: ANY,
	// Prisma's, in the URLs of several providers.
	pgbouncer: ['true', 'false'],
	port: /^\d+(,\d+)*$/,
	search_path: /^[\w$", ]+$/,
	// JDBC's, which libpq accepts too.
	ssl: ['true'],
	ssl_max_protocol_version: TLS_VERSION,
	ssl_min_protocol_version: TLS_VERSION,
	sslcert: ANY,
	sslcompression: ['0'],
	sslcrl: ANY,
	sslkey: ANY,
	sslmode: ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'],
	sslnegotiation: ['postgres', 'direct'],
	sslpassword: ANY,
	sslrootcert: ANY,
	sslsni: ['1'],
	// Services need a server that accepts writes, and find it themselves.
	target_session_attrs: ['any', 'read-write', 'primary'],
	user: ANY,
};

const remedies: Readonly<Record<string, string>> = {
	connection_limit: "Remove it, and set the limit 'databaseConnections'",
	hostaddr: 'Remove it, and write the address as the host',
	passfile: 'Remove it, and read the password in a function that returns the URL',
	schema: "Remove it. With layout: 'schema', each service has its own schema",
	service: 'Remove it, and write the host, the user and the database in the URL',
	statement_timeout: "Remove it, and set the limit 'statementTimeoutMs'",
};

/** The variables of libpq that make a connection more secure, with the parameters whose defaults they are. */
const securingVariables: Readonly<Record<string, string>> = {
	PGCHANNELBINDING: 'channel_binding',
	PGGSSENCMODE: 'gssencmode',
	PGREQUIREAUTH: 'require_auth',
	PGSSLCERT: 'sslcert',
	PGSSLCRL: 'sslcrl',
	PGSSLCRLDIR: 'sslcrldir',
	PGSSLKEY: 'sslkey',
	PGSSLMINPROTOCOLVERSION: 'ssl_min_protocol_version',
	PGSSLMODE: 'sslmode',
	PGSSLNEGOTIATION: 'sslnegotiation',
	PGSSLROOTCERT: 'sslrootcert',
};

/**
 * Reads the parameters of a URL as libpq does: the last of equal names counts, and variables give defaults.
 *
 * @param query The part after `?`.
 * @param subject Names the URL in errors, which contain no value: it may be a password.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a parameter or its value is not supported.
 */
export function parametersOf(query: string, subject: string): URLSearchParams {
	// Generated passwords have plus signs. Elsewhere one comes from a library that encodes a space.
	const encoded = query.replaceAll(/(?<=^|&)(?:ssl)?password=[^&]*/g, (pair) =>
		pair.replaceAll('+', '%2B'),
	);
	const parameters = new Map(new URLSearchParams(encoded));
	for (const [name, value] of parameters) check(name, value, `${subject} has`);
	for (const [variable, name] of Object.entries(securingVariables)) {
		const value = process.env[variable];
		if (!value || parameters.has(name) || (name === 'sslmode' && parameters.has('ssl'))) continue;
		check(name, value, `The variable ${variable} gives every PostgreSQL URL`);
		parameters.set(name, value);
	}
	return new URLSearchParams([...parameters]);
}

function check(name: string, value: string, opening: string): void {
	const problem = problemOf(name, value);
	if (problem === undefined) return;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `${opening} ${problem}.`);
}

function problemOf(name: string, value: string): string | undefined {
	const values = Object.hasOwn(supported, name) ? supported[name] : undefined;
	if (values === undefined) {
		const remedy = Object.hasOwn(remedies, name)
			? remedies[name]
			: 'Remove it. If it is a setting of the server, write options=-c%20NAME%3DVALUE';
		return `the unsupported parameter '${name}'. ${remedy}`;
	}
	if ('test' in values ? values.test(value) : values.includes(value)) return undefined;
	const expected = 'test' in values ? `a value that matches ${values}` : values.join(', ');
	return `an unsupported value for '${name}'. Remove the parameter, or use ${expected}`;
}
