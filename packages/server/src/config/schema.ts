import type { Schema } from 'flotilla';
import type { Address } from 'flotilla/run';
import type { Config } from './config.ts';

/** The configuration with its defaults filled in. */
export type Settings = Config &
	Required<Pick<Config, 'port' | 'host' | 'listen' | 'logLevel' | 'docs'>>;

interface Setting {
	/** The JSON Schema of the value; absent for functions. */
	readonly json?: Readonly<Record<string, unknown>>;
	/** For the help of the commands, and for docs/reference/configuration.md. */
	readonly description: string;
	/** The placeholder of the value in the help; absent if only the file can hold the setting. */
	readonly placeholder?: string;
	readonly default?: unknown;
	/** The expected value, for error messages. */
	readonly wanted: string;
	readonly accepts: (value: unknown) => boolean;
}

export const CPUS_MAX = 64;

const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;

/** All settings of an app that a command runs, in the order of the reference page. */
export const settings: Readonly<Record<keyof Config, Setting>> = {
	app: {
		description: 'the module that exports the app by default',
		...text('the path of a module'),
	},
	port: {
		description: 'where the gateway listens; 0 lets the operating system choose',
		placeholder: 'PORT',
		default: 8080,
		...whole(0, 65_535),
	},
	host: {
		description: 'the address that it listens on',
		placeholder: 'ADDRESS',
		default: '127.0.0.1',
		...text('an address or a host name'),
	},
	data: {
		description: 'the folder that keeps the data',
		placeholder: 'DIR',
		...text('the path of a folder'),
	},
	database: {
		description: 'a PostgreSQL server, postgres://..., instead of embedded SQLite',
		placeholder: 'URL',
		json: { type: 'string' },
		wanted: 'a URL that begins with postgres://, or postgres({ url }) in the file',
		accepts: (value) =>
			typeof value === 'string' ? /^postgres(?:ql)?:\/\//.test(value) : hasMethod(value, 'open'),
	},
	member: {
		description: 'the name of this process in a group that replicates its databases',
		placeholder: 'NAME',
		...text('a name'),
	},
	members: {
		description: 'the 3, 5 or 7 members of that group, as a=HOST:PORT,b=HOST:PORT,...',
		placeholder: 'LIST',
		...text('NAME=HOST:PORT for each member, separated by commas'),
	},
	protocol: {
		description: 'how the members agree; raft when absent',
		placeholder: 'NAME',
		json: { type: 'string', enum: ['raft', 'paxos'] },
		wanted: 'raft or paxos',
		accepts: (value) => value === 'raft' || value === 'paxos',
	},
	serve: {
		description: 'the services of this process, such as orders,payments; none for a gateway alone',
		placeholder: 'SERVICES',
		json: { type: 'string' },
		wanted: "names of services, separated by commas, or 'none'",
		accepts: (value) => isText(value) || (Array.isArray(value) && value.every(isText)),
	},
	registry: {
		description: 'a file with the addresses of all instances, instead of the database server',
		placeholder: 'FILE',
		json: { type: 'string' },
		wanted: 'the path of a file, or a registry such as dns({ ... }) in the file',
		accepts: (value) => isText(value) || hasMethod(value, 'instancesOf'),
	},
	listen: {
		description: 'where other processes reach the services of this one',
		placeholder: 'HOST:PORT',
		default: '127.0.0.1:0',
		...text('an address and a port, such as 10.0.0.4:7400', isAddress),
	},
	zone: {
		description: 'the zone of this process, which its calls prefer',
		placeholder: 'NAME',
		...text('a name'),
	},
	release: {
		description: 'the version of this program, for canaries',
		placeholder: 'VERSION',
		...text('a version, such as 1.4.0'),
	},
	weight: {
		description: 'the share of this process in the calls, beside other releases; 1 when absent',
		placeholder: 'NUMBER',
		json: { type: 'number' },
		wanted: 'a number above 0',
		accepts: (value) => typeof value === 'number' && value > 0,
	},
	cpus: {
		description: 'how many instances this process runs, each in a thread; 1 when absent',
		placeholder: 'NUMBER',
		...whole(1, CPUS_MAX),
	},
	processes: {
		description: 'the processes that `up` starts and `deploy` describes',
		...inFile('{ NAME: { serve, instances } }', isTable),
	},
	fleetToken: {
		description: 'the secret of all processes, from FLOTILLA_FLEET_TOKEN or the file',
		...text('a text of at least 16 characters', (value) => isText(value) && value.length >= 16),
	},
	adminToken: {
		description: 'the secret of operators on other machines, from FLOTILLA_ADMIN_TOKEN or the file',
		...text('a string of at least 16 characters', (value) => isText(value) && value.length >= 16),
	},
	mesh: {
		description: 'the control plane of a mesh, which this process joins',
		placeholder: 'URL',
		...text(
			'a URL that begins with https://',
			(value) => isText(value) && value.startsWith('https://'),
		),
	},
	joinToken: {
		description: 'the token for the first start in a mesh, from FLOTILLA_JOIN_TOKEN',
		...text('the output of flotilla mesh token, or the absolute path of a file'),
	},
	meshAuthorities: {
		description: 'the authorities of the mesh, for a pod that joins with its service account',
		...text('the path of a PEM file'),
	},
	meshPort: {
		description: 'the port for gRPC inside a mesh; a free one when absent',
		...whole(0, 65_535),
	},
	logLevel: {
		description: 'the least important log lines that are written',
		placeholder: 'LEVEL',
		json: { type: 'string', enum: LOG_LEVELS },
		default: 'info',
		wanted: `one of ${LOG_LEVELS.join(', ')}`,
		accepts: (value) => LOG_LEVELS.some((level) => level === value),
	},
	settings: {
		description: 'the settings of services, by name of the service',
		...inFile('{ SERVICE: { ... } }', isTable),
	},
	broker: {
		description: 'the message broker of connectors',
		...inFile('nats({ servers })', (value) => isObject(value) && 'open' in (value as object)),
	},
	lockStore: {
		description: 'the server of locks and elections, in place of the databases of the services',
		wanted: 'etcd(…), zookeeper(…) or redis(…), which only the file can hold',
		accepts: (value) => isObject(value) && 'openLocks' in (value as object),
	},
	policies: {
		description: 'bounds for the calls to other processes, by name of the called service',
		...inFile('{ SERVICE: { concurrency, attemptTimeoutMs } }', isTable),
	},
	middleware: {
		description: 'a function around each call that is served',
		...inFile('(call, next) => next()', (value) => typeof value === 'function'),
	},
	auth: {
		description: 'who a bearer token stands for',
		...inFile('a verifier, or { verifier: (fleet) => ... }', isVerifier),
	},
	tls: {
		description: 'the files of a certificate, with which the gateway speaks HTTPS',
		wanted: '{ certificate, privateKey }, which only the file can hold',
		accepts: (value) => {
			const { certificate, privateKey } = (value ?? {}) as Readonly<Record<string, unknown>>;
			return isText(certificate) && isText(privateKey);
		},
	},
	pages: {
		description: 'folders that the gateway serves to browsers',
		...inFile('a list of { at, directory, fallback }', listOf(isPages)),
	},
	docs: {
		description: 'whether /docs shows the operations to people: public, or false',
		placeholder: 'WHO',
		json: { type: ['string', 'boolean'] },
		default: 'public',
		wanted: "'public' or false",
		accepts: (value) => value === false || value === 'public',
	},
	cors: {
		description: 'which pages of other origins may call the operations',
		...inFile('{ origins, credentials }', isCrossOrigins),
	},
	grpc: {
		description: 'whether the gateway serves the operations over gRPC too',
		...inFile('true or false', (value) => typeof value === 'boolean'),
	},
	graphql: {
		description: 'whether /graphql serves the operations too',
		...inFile('true or { links }', (value) => value === true || Array.isArray(Object(value).links)),
	},
	routes: {
		description: 'routes of the gateway beside those of the contracts',
		...inFile("a list such as [proxy('/erp/*', { ... })]", listOf(isObject)),
	},
	transforms: {
		description: 'other forms for the REST responses of operations',
		...inFile("a list such as [transform(Orders, 'get', { ... })]", listOf(isObject)),
	},
	rates: {
		description: 'how often addresses and principals may call the operations',
		...inFile('a list of { by, requests, perSeconds }', listOf(isObject)),
	},
	rateStore: {
		description: 'a server that counts the rates of all gateways together',
		wanted: 'redis({ url }) or postgres({ url }), which only the file can hold',
		accepts: (value) => hasMethod(value, 'open') || 'openRates' in Object(value),
	},
	trustedProxies: {
		description: 'the proxies in front of the gateway, whose X-Forwarded-For counts',
		placeholder: 'LIST',
		...text(
			'addresses and subnets, as a list or separated by commas',
			(value) => isText(value) || listOf(isText)(value),
		),
	},
	operations: {
		description:
			'where /metrics, health and operators are served; a free port of 127.0.0.1 when absent',
		placeholder: 'HOST:PORT',
		...text('an address and a port, such as 0.0.0.0:9090', isAddress),
	},
	telemetry: {
		description:
			'the collector that gets the telemetry, or off; a whole app has its own when absent',
		placeholder: 'URL',
		json: { type: 'string' },
		wanted: "a URL without a password, such as http://10.0.0.2:4318, or 'off'",
		accepts: (value) => value === 'off' || isWebUrl(value),
	},
	alertWebhook: {
		description: 'the URL that gets the alerts, from FLOTILLA_ALERT_WEBHOOK or the file',
		...text('a URL without a password that begins with http:// or https://', isWebUrl),
	},
};

/** Returns the option for a setting: `log-level` for `logLevel`. */
export function optionName(key: string): string {
	return key.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Validates all settings, for `configuration()`. */
export const settingsSchema: Schema<Config, Settings> = {
	'~standard': {
		version: 1,
		vendor: 'flotilla',
		validate: (value) => {
			const given = value as Readonly<Record<string, unknown>>;
			const issues = Object.entries(settings).flatMap(([key, { wanted, accepts }]) =>
				given[key] === undefined || accepts(given[key])
					? []
					: [{ path: [key], message: `expected ${wanted}` }],
			);
			return issues.length > 0
				? { issues }
				: { value: { ...defaults(), ...given } as unknown as Settings };
		},
		jsonSchema: { input: jsonSchema, output: jsonSchema },
	} as Schema<Config, Settings>['~standard'],
};

/** Parses an address and a port, `0.0.0.0:9090`; `undefined` if they are malformed. */
export function addressOf(text: string): Address | undefined {
	const [, bracketed, host = bracketed, port] =
		/^(?:\[([\da-f:.]+)\]|([\w.-]+)):(\d{1,5})$/i.exec(text) ?? [];
	if (host === undefined || Number(port) > 65_535) return undefined;
	return { host, port: Number(port) };
}

/** Returns the setting `trustedProxies` as a list. A variable or an argument separates its entries by commas. */
export function trustedProxiesOf({ trustedProxies = [] }: Settings): readonly string[] {
	if (typeof trustedProxies !== 'string') return trustedProxies;
	return trustedProxies.split(',').map((entry) => entry.trim());
}

function defaults(): Readonly<Record<string, unknown>> {
	return Object.fromEntries(
		Object.entries(settings)
			.filter(([, setting]) => setting.default !== undefined)
			.map(([key, setting]) => [key, setting.default]),
	);
}

function jsonSchema(): Readonly<Record<string, unknown>> {
	const properties = Object.entries(settings).map(([key, { json, description }]) => [
		key,
		{ ...json, description },
	]);
	return { type: 'object', properties: Object.fromEntries(properties) };
}

function text(wanted: string, accepts: Setting['accepts'] = isText): Omit<Setting, 'description'> {
	return { json: { type: 'string' }, wanted, accepts };
}

function inFile(form: string, accepts: Setting['accepts']): Omit<Setting, 'description'> {
	return { wanted: `${form}, which only the file can hold`, accepts };
}

function whole(least: number, most: number): Omit<Setting, 'description'> {
	return {
		json: { type: 'integer' },
		wanted: `a whole number from ${least} to ${most}`,
		accepts: (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
	};
}

function listOf(accepts: Setting['accepts']): Setting['accepts'] {
	return (value) => Array.isArray(value) && value.every(accepts);
}

function isAddress(value: unknown): boolean {
	return typeof value === 'string' && addressOf(value) !== undefined;
}

function isObject(value: unknown): boolean {
	return typeof value === 'object' && value !== null;
}

function hasMethod(value: unknown, name: string): boolean {
	return typeof Object(value)[name] === 'function';
}

/** Whether each value of an object is an object, too. */
function isTable(value: unknown): boolean {
	return isObject(value) && Object.values(value as object).every(isObject);
}

function isText(value: unknown): value is string {
	return typeof value === 'string' && value !== '';
}

function isWebUrl(value: unknown): boolean {
	return (
		typeof value === 'string' && /^https?:\/\/[^/@]+(?:\/|$)/.test(value) && URL.canParse(value)
	);
}

function isVerifier(value: unknown): boolean {
	return typeof value === 'function' || hasMethod(value, 'verifier');
}

function isPages(value: unknown): boolean {
	const { at, directory, fallback, ...others } = (value ?? {}) as Readonly<Record<string, unknown>>;
	return (
		typeof at === 'string' &&
		at.startsWith('/') &&
		(isText(directory) || directory instanceof URL) &&
		(fallback === undefined || isText(fallback)) &&
		Object.keys(others).length === 0
	);
}

/** Checks the shape only. The gateway checks the origins. */
function isCrossOrigins(value: unknown): boolean {
	const { origins, credentials, ...others } = (value ?? {}) as Readonly<Record<string, unknown>>;
	return (
		Array.isArray(origins) &&
		origins.every(isText) &&
		(credentials === undefined || typeof credentials === 'boolean') &&
		Object.keys(others).length === 0
	);
}
