// Declares every key of the configuration except `limits`, which `schema.ts` adds. Validation, environment variables
// and flags read this table. `npm run reference` generates `config.ts` and the reference page from it.

import { addressOf, isSubnet } from './address.ts';
import {
	boolean,
	callback,
	either,
	group,
	instance,
	integer,
	isObject,
	list,
	number,
	type Options,
	object,
	oneOf,
	path,
	record,
	string,
	type ValueType,
} from './value-types.ts';

export const INSTANCES_MAX = 100;
export const SHARDS_MAX = 1_000;

const port = integer(0, 65_535);
const cpus = integer(1, 64);
const instances = integer(1, INSTANCES_MAX);
const services = list(string('the name of a service'), 'a list of service names');
const anyObject: ValueType = { typescript: 'object', expected: 'an object', accepts: isObject };
const secret = string(
	'a string of at least 16 characters, or file:/PATH',
	(text) => text.length >= 16 || text.startsWith('file:/'),
);
const pemFile = path('the path of a PEM file');

const hostAndPort = string('HOST:PORT', (text) => addressOf(text) !== undefined);
const address = either(hostAndPort, object('Address', { host: string(), port }, ['host', 'port']));

const httpUrl = string(
	'an HTTP URL without credentials',
	(text) => /^https?:\/\/[^/@]+(?:\/|$)/.test(text) && URL.canParse(text),
);

const app: Options = {
	app: {
		type: either(path('the path of a module'), instance('App', 'an app', 'services')),
		description:
			'The app, or the module that exports it by default. The commands also find `app.ts` or `src/app.ts`.',
		variable: 'FLOTILLA_APP',
		flag: 'APP',
	},
	projectDir: {
		type: path('the path of a directory'),
		description:
			'The directory that contains `contracts.lock.json` and the default `dataDir`. Default: that of the configuration file, or else the working directory.',
	},
	settings: {
		type: record(anyObject, '{ SERVICE: { ... } }'),
		description:
			'The [settings of services](service.md#settings), by service name. Variables such as `NOTIFIER_SMS_KEY` override them.',
	},
	middleware: {
		type: callback("NonNullable<RunOptions['middleware']>", '(call, next) => next()'),
		description: 'Wraps each call that this process serves, for tenants, audits or caches.',
	},
	rerunTransactions: {
		type: number('a number from 0 to 1', (share) => share >= 0 && share <= 1),
		description:
			'The fraction of transactions that deliberately run twice. Finds side effects in transaction functions during development.',
		variable: 'FLOTILLA_RERUN_TRANSACTIONS',
	},
};

const url = string('a postgres:// URL, or file:/PATH', (text) =>
	/^(?:postgres(?:ql)?:\/|file:)\//.test(text),
);
const urlFunction = callback(
	'((service: string) => string | Promise<string>)',
	'a function that returns one',
);

/** The type of `shards.N.databases`. */
export const shardDatabases: ValueType = either(
	url,
	urlFunction,
	instance('Databases', 'postgres({ url })', 'open'),
);

const shard = object(
	`{ readonly databases?: ${shardDatabases.typescript}; readonly reserved?: boolean }`,
	{
		databases: shardDatabases,
		reserved: boolean,
	},
);

const storage: Options = {
	dataDir: {
		type: path('the path of a directory'),
		description: 'The data directory. Default: `.flotilla/APP` in `projectDir`.',
		variable: 'FLOTILLA_DATA',
		flag: '--data <DIR>',
	},
	appDir: {
		type: path('the path of a directory'),
		description:
			'The data directory of the whole app, if several processes on this machine run parts of it. It holds the SQLite databases. `flotilla up` sets it.',
	},
	databases: {
		type: either(
			url,
			urlFunction,
			instance(
				"NonNullable<RunOptions['databases']>",
				'postgres({ url }) or replicated(...)',
				'open',
				'members',
			),
		),
		description:
			'A [PostgreSQL](../operate/postgresql.md) server instead of SQLite, which needs `@flotilla/postgres`. With a URL, databases or schemas are named `APP_SERVICE`. Each new connection reads the file or calls the function. Other users can read a password in the flag.',
		variable: 'FLOTILLA_DATABASE',
		flag: '--database <URL>',
	},
	shards: {
		type: record(shard, `{ NUMBER: ${shard.expected} }`),
		description:
			'The further servers of [sharded services](../operate/shards.md), by their numbers from 2 to 1000. `FLOTILLA_SHARD_2_DATABASE` sets `databases` of shard 2, and so on. With a URL, databases or schemas are named `APP_NUMBER_SERVICE`.',
	},
	shard: {
		type: integer(1, SHARDS_MAX),
		description: 'The shard that this process serves of its sharded services, 1 by default.',
		variable: 'FLOTILLA_SHARD',
		flag: '--shard <NUMBER>',
	},
	member: {
		type: string('a name'),
		description:
			'The name of this process in a group that [replicates its databases](../optional/replication.md). Excludes `databases`.',
		variable: 'FLOTILLA_MEMBER',
		flag: '--member <NAME>',
	},
	members: {
		type: string('NAME=HOST:PORT for each member, separated by commas'),
		description: 'The 3, 5 or 7 members of that group. Their ports serve only members.',
		variable: 'FLOTILLA_MEMBERS',
		flag: '--members <LIST>',
	},
	protocol: {
		type: oneOf('raft', 'paxos'),
		description:
			'The consensus protocol of that group, Raft by default. It cannot be changed later.',
		variable: 'FLOTILLA_PROTOCOL',
		flag: '--protocol <NAME>',
	},
	broker: {
		type: instance("NonNullable<RunOptions['broker']>", 'nats({ servers })', 'open'),
		description: 'The [message broker](../optional/brokers.md) of connectors.',
	},
	lockStore: {
		type: instance(
			"NonNullable<RunOptions['lockStore']>",
			'etcd(...), zookeeper(...) or redis(...)',
			'openLocks',
		),
		description:
			'The [server for locks and elections](../optional/locks.md#stores). Default: the database of each service.',
	},
};

const tls: Options = {
	certificate: {
		type: pemFile,
		description: 'The certificate of the gateway, followed by its intermediates.',
		variable: 'FLOTILLA_TLS_CERTIFICATE',
	},
	privateKey: {
		type: pemFile,
		description: 'The private key of that certificate.',
		variable: 'FLOTILLA_TLS_PRIVATE_KEY',
	},
};

const page = object(
	'Pages',
	{
		at: string('a path that begins with /', (text) => text.startsWith('/')),
		directory: either(path('the path of a directory'), instance('URL', 'a file URL', 'href')),
		fallback: string('the name of a file'),
	},
	['at', 'directory'],
);

const rate = object(
	'RequestRate',
	{
		by: oneOf('address', 'principal', 'apiKey', 'operation'),
		requests: integer(1, 1_000_000),
		perSeconds: integer(1, 86_400),
		operations: list(string(), 'a list of operations and routes'),
	},
	['by', 'requests', 'perSeconds'],
);

const origin = string(
	'an origin such as https://example.com',
	(text) => URL.parse(text)?.origin === text,
);

const verifier = callback('Verifier', 'a verifier such as jwt(...)');

const gateway: Options = {
	port: {
		type: port,
		description: 'The port of the gateway; 0 chooses a free one.',
		default: 8080,
		variable: 'FLOTILLA_PORT',
		flag: '--port <PORT>',
	},
	host: {
		type: string('an address or a host name'),
		description:
			'The address on which the gateway listens. Only this machine can reach the default.',
		default: '127.0.0.1',
		variable: 'FLOTILLA_HOST',
		flag: '--host <ADDRESS>',
	},
	reusePort: {
		type: boolean,
		description:
			'Whether other gateways of this user may listen on the same port (`SO_REUSEPORT`, Linux only). `cpus` implies it.',
	},
	tls: {
		type: group('TlsConfig', tls, ['certificate', 'privateKey']),
		description: 'Serves HTTPS. Default: HTTP, for a TLS proxy in front.',
	},
	auth: {
		type: either(verifier, object('VerifierOfFleet', { verifier }, ['verifier'])),
		description: 'Verifies credentials. Without it, only public operations can be called.',
		isReloadable: true,
	},
	trustedProxies: {
		type: list(string('an address or a subnet such as 10.0.0.0/8', isSubnet), 'a list of subnets'),
		description: 'The proxies in front of the gateway, whose `X-Forwarded-For` is trusted.',
		variable: 'FLOTILLA_TRUSTED_PROXIES',
		flag: '--trusted-proxies <LIST>',
		isReloadable: true,
	},
	cors: {
		type: object(
			'CorsOptions',
			{ origins: list(origin, 'a list of origins'), credentials: boolean },
			['origins'],
		),
		description: 'The other origins whose pages may call the operations.',
		isReloadable: true,
	},
	rates: {
		type: list(rate, `a list of ${rate.expected}`),
		description: 'Rate limits for addresses, principals, API keys or operations.',
		isReloadable: true,
	},
	rateStore: {
		type: instance(
			"NonNullable<GatewayOptions['rateStore']>",
			'redis({ url }) or postgres({ url })',
			'open',
			'openRates',
		),
		description: 'Counts `rates` for all gateways together. Default: each counts separately.',
	},
	grpc: {
		type: either(
			boolean,
			object('{ readonly lock: ContractsLock }', { lock: anyObject }, ['lock']),
		),
		description:
			'Also serves the operations [over gRPC](../optional/grpc-and-graphql.md#call-a-service-over-grpc). With `true`, field numbers come from `contracts.lock.json`, which must exist.',
	},
	graphql: {
		type: either(
			boolean,
			object('{ readonly links?: readonly Link[]; readonly introspection?: boolean }', {
				links: list(anyObject, 'a list of links'),
				introspection: boolean,
			}),
		),
		description:
			'Also serves the operations [at `/graphql`](../optional/grpc-and-graphql.md#query-with-graphql). With `introspection: false`, clients cannot read the schema.',
		isReloadable: true,
	},
	mcp: {
		type: object(
			'{ readonly operations: readonly string[]; readonly instructions?: string }',
			{ operations: list(string(), "a list such as ['orders.place']"), instructions: string() },
			['operations'],
		),
		description:
			'Serves these operations [as tools at `/mcp`](../optional/mcp.md), which needs `@modelcontextprotocol/server`.',
		isReloadable: true,
	},
	routes: {
		type: list({ ...anyObject, typescript: 'GatewayRoute' }, 'a list of proxy(...) and route(...)'),
		description:
			'[Routes](../build/adopt.md#proxy-requests-to-another-server) beside those of the contracts.',
		isReloadable: true,
	},
	transforms: {
		type: list({ ...anyObject, typescript: 'Transform' }, 'a list of transform(...)'),
		description: 'Changes the REST responses of operations.',
		isReloadable: true,
	},
	errors: {
		type: object(
			'ErrorFormat',
			{
				format: callback("ErrorFormat['format']", '(problem) => ({ body })'),
				schema: either(anyObject, callback('Schema', 'a schema')),
			},
			['format'],
		),
		description:
			'[Another form for errors](../build/adopt.md#keep-your-error-format) than problem details.',
		isReloadable: true,
	},
	pages: {
		type: list(page, `a list of ${page.expected}`),
		description: 'Directories of static files that the gateway serves.',
		isReloadable: true,
	},
	docs: {
		type: oneOf('public', false),
		description: 'Whether `/docs` serves the API page: public or false.',
		default: 'public',
		variable: 'FLOTILLA_DOCS',
		flag: '--docs <WHO>',
		isReloadable: true,
	},
	title: {
		type: string(),
		description: 'The title of the API in its OpenAPI document. Default: the name of the app.',
		isReloadable: true,
	},
	version: {
		type: string(),
		description: 'The version of the API in its OpenAPI document. Default: `1.0.0`.',
		isReloadable: true,
	},
	description: {
		type: string(),
		description: 'The description of the API in its OpenAPI document.',
		isReloadable: true,
	},
};

const transport: Options = {
	listen: {
		type: address,
		description:
			'Where other processes reach the services of this one. Default: a free port of 127.0.0.1.',
		variable: 'FLOTILLA_LISTEN',
		flag: '--listen <HOST:PORT>',
	},
	registry: {
		type: either(path('the path of a file'), instance('Registry', 'dns({ ... })', 'instancesOf')),
		description:
			'A JSON file with the instances of each service. It is watched, and looks like `{ "orders": [{ "host": "10.0.0.4", "port": 7400 }] }`. Default: processes find each other through the server of `databases`.',
		variable: 'FLOTILLA_REGISTRY',
		flag: '--registry <FILE>',
	},
	token: {
		type: secret,
		description:
			'The secret that all processes share. Across machines, it or `transport.tls` is required. `NEW,OLD` [rotates it](../operate/deploy.md#rotate-secrets).',
		variable: 'FLOTILLA_FLEET_TOKEN',
	},
	tls: {
		type: object('TlsOptions', {
			certificate: string('a certificate in PEM format'),
			privateKey: string('a private key in PEM format'),
			authority: string('a certificate in PEM format'),
			serverName: string(),
			onRenewal: callback('', 'a function'),
		}),
		description: 'PEM strings for mutual TLS between processes. Each may be `file:/PATH`.',
	},
	instance: {
		type: string('a name'),
		description: 'The name of this instance. Default: a generated one, kept in the data directory.',
	},
	zone: {
		type: string('a name'),
		description: 'The zone of this process, whose instances its calls prefer.',
		variable: 'FLOTILLA_ZONE',
		flag: '--zone <NAME>',
	},
	release: {
		type: string('a version such as 1.4.0'),
		description:
			'The version of this process, for canaries. Releases get calls in proportion to their weights.',
		variable: 'FLOTILLA_RELEASE',
		flag: '--release <VERSION>',
	},
	weight: {
		type: number('a number above 0', (weight) => weight > 0 && weight < Infinity),
		description: 'The share of this process in the weight of its release, 1 by default.',
		variable: 'FLOTILLA_WEIGHT',
		flag: '--weight <NUMBER>',
	},
};

const mesh: Options = {
	policy: {
		type: instance('MeshPolicy', 'mesh({ domain, allow })', 'allow'),
		description:
			'The rules of the mesh. Without `url`, `flotilla up` or a process with the whole app runs the control plane itself.',
	},
	url: {
		type: string('an https:// URL', (text) => text.startsWith('https://')),
		description: 'The control plane of [the mesh](../optional/mesh.md) that this process joins.',
		variable: 'FLOTILLA_MESH',
		flag: '--mesh <URL>',
	},
	token: {
		type: string('the output of flotilla mesh token, or the absolute path of a file'),
		description: 'The join token for the first start in the mesh.',
		variable: 'FLOTILLA_JOIN_TOKEN',
	},
	authorities: {
		type: pemFile,
		description:
			'The authorities of the mesh, for a pod that joins with its service account. Commands and the console verify operations ports with them.',
		variable: 'FLOTILLA_MESH_AUTHORITIES',
	},
	grpcPort: {
		type: port,
		description:
			'The port for gRPC inside the mesh, at the host of `transport.listen`. Default: a free one.',
		variable: 'FLOTILLA_MESH_PORT',
	},
};

/** The keys of an entry of `processes`. */
export const processOptions: Options = {
	serve: {
		type: services,
		description:
			'Its services; an empty list for the gateway alone. Default: the whole app with its gateway.',
	},
	instances: {
		type: either(instances, {
			...list(instances, '[min, max]'),
			typescript: 'readonly [min: number, max: number]',
			accepts: (value) => Array.isArray(value) && value.length === 2,
		}),
		description: 'The number of processes, or the bounds for autoscaling. Default: 1.',
	},
	busy: {
		type: number('a number from 0.1 to 0.9', (share) => share >= 0.1 && share <= 0.9),
		description: 'The target utilization of an instance. Default: 0.6.',
	},
	waitingSeconds: {
		type: integer(1, 3_600),
		description:
			'Adds processes when an event has waited this long for its services. Needs KEDA on Kubernetes. Default: 5 under `flotilla up`; Kubernetes scales by `busy` alone.',
	},
	crdts: {
		type: boolean,
		description:
			'Whether its services have CRDTs, for which `flotilla deploy` gives each instance a persistent volume. Default: detected from the services.',
	},
	memoryMiB: {
		type: integer(128, 1_048_576),
		description: 'The memory of its container. Default: 512 for each of `cpus`.',
	},
	requestedCores: {
		type: number('a number from 0.001 to 64', (value) => value >= 0.001 && value <= 64),
		description:
			'The cores that Kubernetes reserves for its pod, at most `cpus`. The pod may use more. Default: 0.25 for each of `cpus`.',
	},
	cpus: { type: cpus, description: 'The instances in each process, one per thread. Default: 1.' },
};

// `run` checks the upper bounds, together with the names of the services.
const positive = number('a positive integer', (value) => Number.isInteger(value) && value > 0);
const policy = object("NonNullable<RunOptions['policies']>[string]", {
	concurrency: positive,
	attemptTimeoutMs: positive,
});

const lane = object("NonNullable<RunOptions['lanes']>[string]", {
	concurrency: positive,
	perSecond: number('a positive number', (value) => value > 0),
	fair: boolean,
	concurrencyPerGroup: positive,
});

const fleet: Options = {
	serve: {
		type: { ...services, parse: (text) => (text === 'none' ? [] : services.parse?.(text)) },
		description:
			'The services of this process, such as orders,payments; none for the gateway alone. In the file, none is `[]`. A process with services has no gateway. Default: the whole app with its gateway.',
		variable: 'FLOTILLA_SERVE',
		flag: '--serve <SERVICES>',
	},
	transport: {
		type: group('TransportConfig', transport),
		description:
			'The connections to other processes. Used with `serve`, `member`, `mesh` or `transport.registry`, and on a database server also with `cpus` or `transport.listen`.',
	},
	mesh: {
		type: group('MeshConfig', mesh),
		description: 'Joins a mesh, which replaces `transport.token` and `transport.registry`.',
	},
	policies: {
		type: record(policy, `{ SERVICE: ${policy.expected} }`),
		description:
			'Limits for [calls to other processes](../operate/overload.md), by name of the called service.',
	},
	lanes: {
		type: record(lane, `{ 'SERVICE.COMMAND': ${lane.expected} }`),
		description:
			'Overrides the limits that contracts set for [the jobs of commands](../build/jobs.md#limit-the-rate-or-the-concurrency).',
	},
	cpus: {
		type: cpus,
		description:
			'The number of instances in this process, one per thread. They take the ports after `transport.listen` and `operations`.',
		default: 1,
		variable: 'FLOTILLA_CPUS',
		flag: '--cpus <NUMBER>',
	},
	processes: {
		type: record(group('ProcessConfig', processOptions), '{ NAME: { serve, instances, ... } }'),
		description:
			'[The processes](../operate/deploy.md#describe-the-processes) that `flotilla up` starts and `flotilla deploy` describes.',
	},
};

const operations: Options = {
	operations: {
		type: either(address, oneOf(false)),
		description:
			'Where this process serves `/metrics`, health checks and the operator API. Default: a free port of 127.0.0.1.',
		variable: 'FLOTILLA_OPERATIONS',
		flag: '--operations <HOST:PORT>',
	},
	adminToken: {
		type: { ...secret, accepts: (value) => value === '' || secret.accepts(value) },
		description:
			'The secret with which operators on other machines call the operator API. Give it only to gateways. `NEW,OLD` accepts both. An empty string withholds it and `adminGateways` from this process.',
		variable: 'FLOTILLA_ADMIN_TOKEN',
	},
	encryptionKey: {
		type: secret,
		description:
			'Encrypts the stored results of services with [secret fields](../build/services.md#return-a-secret). With `NEW,OLD` the first encrypts, and both decrypt.',
		variable: 'FLOTILLA_ENCRYPTION_KEY',
	},
	adminGateways: {
		type: either(
			list(hostAndPort, 'a list of HOST:PORT'),
			callback("NonNullable<RunOptions['adminGateways']>", 'a function that returns one'),
		),
		description:
			'The operations ports of the gateways, so that [operators see them](admin.md#reach-an-app) from every machine. A host name stands for all its addresses. Needs `adminToken`.',
		variable: 'FLOTILLA_ADMIN_GATEWAYS',
	},
	logLevel: {
		type: oneOf('debug', 'info', 'warn', 'error'),
		description: 'The lowest level that is logged.',
		default: 'info',
		variable: 'FLOTILLA_LOG_LEVEL',
		flag: '--log-level <LEVEL>',
	},
	telemetry: {
		type: either(
			httpUrl,
			oneOf('local', 'off'),
			callback("NonNullable<RunOptions['telemetry']>", 'openTelemetry({ url })'),
		),
		description:
			'An OTLP/HTTP receiver for the telemetry, local to store it in the data directory, or off. Default: `local` for a whole app or `flotilla up`, if `@flotilla/cli` starts it or `alertWebhook` is set; otherwise `off`.',
		variable: 'FLOTILLA_TELEMETRY',
		flag: '--telemetry <URL>',
	},
	alertWebhook: {
		type: httpUrl,
		description: 'Receives each alert of `local` telemetry as JSON.',
		variable: 'FLOTILLA_ALERT_WEBHOOK',
	},
};

/** The options by section of the reference page. */
export const sections: Readonly<Record<string, Options>> = {
	App: app,
	Storage: storage,
	Gateway: gateway,
	'Several processes': fleet,
	Operations: operations,
};

export const options: Options = Object.assign({}, ...Object.values(sections));
