import { FlotillaError } from 'flotilla';
import { type LimitValues, limitTable, resolveLimitTable } from 'flotilla/internal';

const ownLimits = {
	bodyBytes: {
		min: 1_024,
		default: 8_388_608,
		max: 67_108_864,
		unit: 'bytes',
		description:
			'Bytes of a body, where the schema of the operation has no smaller bound; a larger one gets 413.',
	},
	guestBodyBytes: {
		min: 1_024,
		default: 1_048_576,
		max: 67_108_864,
		unit: 'bytes',
		description:
			'The same for a request without credentials, at most `bodyBytes`. If you set only `bodyBytes`, it applies to guests too.',
	},
	grpcMessageBytes: {
		min: 1_024,
		default: 8_388_608,
		max: 67_108_864,
		unit: 'bytes',
		description:
			'Bytes of a gRPC request, before and after decompression; a larger one gets RESOURCE_EXHAUSTED.',
	},
	bodiesBytes: {
		min: 1_024,
		default: 67_108_864,
		max: 4_294_967_296,
		unit: 'bytes',
		description:
			'Budget for the bodies of requests in flight. Beyond its share, the slowest requests of a client get 503.',
	},
	uploadsBytes: {
		min: 16_777_216,
		default: 268_435_456,
		max: 68_719_476_736,
		unit: 'bytes',
		description:
			'Budget for uploads of files, each of which holds up to 5 MiB. Beyond its share, a client gets 503.',
	},
	responsesBytes: {
		min: 65_536,
		default: 134_217_728,
		max: 68_719_476_736,
		unit: 'bytes',
		description:
			'Budget for responses that are being built or have not been read. Beyond its share, a client gets 503 instead of a large response.',
	},
	headerBytes: {
		min: 1_024,
		default: 16_384,
		max: 131_072,
		unit: 'bytes',
		description: 'Bytes of the request line and headers together; larger ones get 431.',
	},
	queryLength: {
		min: 128,
		default: 8_192,
		max: 65_536,
		unit: 'characters',
		description: 'Characters of a query string; a longer one gets 414.',
	},
	jsonEntries: {
		min: 100,
		default: 1_000_000,
		max: 10_000_000,
		unit: 'count',
		description:
			'Fields of objects and items of arrays in a body, where the schema of the operation has no smaller bound, and unknown fields in a gRPC request; more get 413.',
	},
	guestJsonEntries: {
		min: 100,
		default: 100_000,
		max: 10_000_000,
		unit: 'count',
		description:
			'The same for a request without credentials, at most `jsonEntries`. If you set only `jsonEntries`, it applies to guests too.',
	},
	jsonDepth: {
		min: 2,
		default: 100,
		max: 200,
		unit: 'count',
		description:
			'Nesting depth of objects and arrays in a body, where the schema of the operation has no smaller bound; a deeper one gets 400.',
	},
	graphqlCost: {
		min: 1_000,
		default: 100_000,
		max: 100_000_000,
		unit: 'count',
		description:
			'The cost of one GraphQL request, in which a value counts 1 and an operation 200; the rest of a more expensive one fails.',
	},
	graphqlCostPerSecond: {
		min: 1_000,
		default: 1_000_000,
		max: 1_000_000_000,
		unit: 'count',
		description:
			'Budget for the cost of expensive GraphQL requests in a second. Beyond its share, they fail for a client with `FLOTILLA_RATE_LIMITED`.',
	},
	upstreamConnections: {
		min: 2,
		default: 2_048,
		max: 1_000_000,
		unit: 'count',
		description:
			'Budget for the connections of one proxy route: half for new requests, half for lasting ones. Beyond its share, a client gets 503.',
	},
	connections: {
		min: 1,
		default: 10_000,
		max: 1_000_000,
		unit: 'count',
		description: 'Open connections; further ones are closed immediately.',
	},
	connectionsPerAddress: {
		min: 1,
		default: 1_000,
		max: 1_000_000,
		unit: 'count',
		description:
			'Open connections from one address, at most half of `connections`; further ones are closed. Proxies are not limited.',
	},
	http2Requests: {
		min: 1,
		default: 10_000,
		max: 100_000_000,
		unit: 'count',
		description:
			'Budget for requests in flight on HTTP/2, streams included. Beyond its share, those of an address are rejected and can be sent again. Proxies are not limited.',
	},
	connectionsWaiting: {
		min: 0,
		default: 1_000,
		max: 100_000,
		unit: 'count',
		description: 'Connections that wait for the gateway to start; further ones are closed.',
	},
	attemptsPerAddress: {
		min: 1,
		default: 20,
		max: 1_000_000,
		unit: 'count',
		description:
			'Attempts a minute from one address at operations with `limitAttemptsBy`, such as to sign in; further ones get 429. Clients that have succeeded before are not counted.',
	},
	attemptsPerAccount: {
		min: 1,
		default: 10,
		max: 1_000_000,
		unit: 'count',
		description: 'Attempts a minute at one account; further ones get 429.',
	},
	streams: {
		min: 0,
		default: 1_000,
		max: 100_000,
		unit: 'count',
		description:
			'Budget for open event streams and WebSockets. Beyond its share, a client gets 503.',
	},
	headersTimeoutMs: {
		min: 100,
		default: 10_000,
		max: 120_000,
		unit: 'ms',
		description:
			'Time from the start of a connection or request to the end of its headers; then 408.',
	},
	requestTimeoutMs: {
		min: 100,
		default: 30_000,
		max: 600_000,
		unit: 'ms',
		description: 'Time from the start of a request to the end of its body; then 408.',
	},
	keepAliveTimeoutMs: {
		min: 100,
		default: 65_000,
		max: 600_000,
		unit: 'ms',
		description:
			'How long an idle connection or WebSocket stays open. It must be longer than that of a load balancer in front.',
	},
	idleLingerMs: {
		min: 0,
		default: 100,
		max: 600_000,
		unit: 'ms',
		description:
			'How long a closing gateway waits for a last request on idle connections, at most `drainMs`. Its response closes the connection without a race. With 0 it waits for no new connections either, so a request on its way may fail.',
	},
	heartbeatMs: {
		min: 100,
		default: 15_000,
		max: 300_000,
		unit: 'ms',
		description: 'Interval between heartbeats on a quiet event stream.',
	},
	stallTimeoutMs: {
		min: 100,
		default: 60_000,
		max: 600_000,
		unit: 'ms',
		description:
			'How long a client may stop reading a response or event stream before it is disconnected.',
	},
} as const;

/** The limits that `gateway(fleet, { limits })` accepts. Only `drainMs` is also a limit of `run`, and defaults to the fleet's. */
export const gatewayLimitTable: typeof ownLimits & Pick<typeof limitTable, 'drainMs'> = {
	...ownLimits,
	drainMs: limitTable.drainMs,
};

/** The limits of a gateway. `gatewayLimitTable` describes them. */
export type GatewayLimits = LimitValues<typeof gatewayLimitTable>;

/** Limits that cannot be changed. */
export const fixedLimits = {
	/** Issues in one response; further ones are omitted. */
	issuesListed: 50,
	/** The longest `Prefer: wait` in seconds; a longer one counts as this. */
	preferredWaitSeconds: 30,
	/** How long a command with `awaitOutcome` waits for its current state when the client does not wait. */
	currentStateMs: 1_000,
	/** How long an event stream waits for its first value before it sends its headers. */
	firstEventMs: 1_000,
	/** How often an event stream verifies its credentials again, and compares their expiry with the clock, which may have been changed. */
	expiryCheckMs: 60_000,
	/** Bytes of a body or a response that no budget counts. The number of requests in flight bounds them. */
	unchargedBytes: 4_096,
	/** Bytes of a body that a saturated process parses without a turn of its request. */
	parsedAtOnceBytes: 4_096,
	/** Bytes of a body beyond which its stream or unread response ends when other bodies need the memory. */
	lastingBodyBytes: 16_384,
	/** Bytes of an upload that must arrive within each `requestTimeoutMs`, until it is complete. */
	uploadProgressBytes: 65_536,
	/** Parts of a form with files, those files included. */
	fileFormParts: 1_000,
	/** How long a rejected body is read and dropped, so that the client can read the response. */
	rejectedBodyMs: 2_000,
	/** Connections that wait in the operating system to be accepted, if `net.core.somaxconn` allows as many. Clients try again a second later. */
	acceptBacklog: 4_096,
	/** How long a closing gateway still accepts connections, at least. */
	acceptLingerMs: 250,
	/** How long it accepts them at most, while more keep coming. */
	acceptLingerMaxMs: 1_000,
	/** How often it checks whether more have come. */
	acceptDelayMs: 25,
	/** Attempts in progress of clients that have not signed in before, and again of those that have; further ones wait. */
	attemptsInFlight: 8,
	/** Attempts that wait, of each of the two, at most half of them from one address; further ones get 503. */
	attemptsWaiting: 256,
	/** Clients that are remembered because they have signed in. */
	clientsKnown: 100_000,
	/**
	 * How long a request waits for the shared count of its rates. Then its gateway counts alone, and asks again
	 * after the same time.
	 */
	rateStoreMs: 1_000,
	/** How long a starting gateway waits for the shared count. Then it counts alone until the server responds. */
	rateStoreStartMs: 5_000,
	/** How often clients that have their whole rate again are deleted from the shared count. */
	rateSweepMs: 60_000,
	/** How often the files of the certificate are compared with the one in use. */
	certificateCheckMs: 2_000,
	/** The timeout for each of the two requests that fetch the keys of an OpenID Connect provider. */
	providerTimeoutMs: 2_500,
	/** The size of a response of an OpenID Connect provider. A larger one counts as a failure of the provider. */
	providerResponseBytes: 1_048_576,
	/** Characters of a bearer token. */
	tokenLength: 8_192,
	/** Characters of an API key. */
	apiKeyLength: 512,
	/** Verified tokens in the cache, which saves checking their signatures each time. */
	tokensKept: 1_000,
	/** How long a verified token stays in the cache, and so remains valid after its key is withdrawn. */
	tokenKeptMs: 60_000,
	/** Characters of an unknown path in the log. */
	loggedPathLength: 200,
	/** Characters of the header `Flotilla-Seen`; a longer one gets 400. */
	seenLength: 4_096,
	/** Characters of a GraphQL document; a longer one is rejected, and so is one beyond the limits of its tokens and brackets. */
	graphqlLength: 32_768,
	/** Characters and planned fields of all GraphQL documents that are kept, each of which takes a few hundred bytes. */
	graphqlKeptSize: 262_144,
	/** Tokens of a GraphQL document (names, values and marks), and its lines. */
	graphqlTokens: 4_000,
	/** Nesting depth of the brackets of a GraphQL document, also those of its values. */
	graphqlBrackets: 50,
	/** Errors in the variables of a GraphQL request, each of which quotes its value; further ones are omitted. */
	graphqlVariableErrors: 3,
	/** Characters of an error in a GraphQL document or its variables; a longer one is cut. */
	graphqlErrorLength: 1_000,
	/** The cost of a GraphQL request that no budget counts. A more expensive one is charged in steps of this size. */
	graphqlFreeCost: 2_000,
	/** Calls of one GraphQL request in flight; further ones wait. */
	graphqlCallsInFlight: 50,
	/** Characters of the name of an MCP tool, which is what the APIs of models accept; the gateway does not start with a longer one. */
	mcpToolNameLength: 64,
	/** How long a request of a proxy route counts as new. Afterwards it has to make room for new ones. */
	proxyLastingMs: 1_000,
	/** How long a request waits for a connection to an external service before it goes to another target, if there is one. At most half of its remaining time. */
	proxyConnectMs: 2_000,
	/** How long an external service may stall within a response before the response counts as aborted. */
	proxyIdleMs: 300_000,
	/** Proxy routes that one request may pass, in all gateways together. At the next one it counts as a loop, and gets 508. */
	proxyHops: 5,
	/** Copies of requests in flight to a mirror; further ones are dropped. */
	mirroredRequests: 100,
	/** Bytes of a body that a mirror gets; requests with a larger one are not copied. */
	mirroredBytes: 65_536,
	/** Responses that are being compressed; further ones are sent as they are. */
	compressions: 16,
	/** Files in one directory of pages. */
	pageFiles: 2_000,
	/** Bytes of all files in one directory of pages, which are kept in memory. */
	pageBytes: 67_108_864,
	/** Allowed origins for cross-origin requests. */
	corsOrigins: 100,
	/** How long a browser may cache the response to a preflight, in seconds. */
	preflightSeconds: 600,
	/** How long a connection waits for the gateway to start. */
	connectionWaitMs: 30_000,
	/** Requests in progress on one connection. HTTP/2 rejects further ones, which can be sent again; HTTP/1.1 ends the connection. */
	requestsPerConnection: 100,
	/** How often the health is checked while clients of gRPC watch it. */
	healthWatchMs: 1_000,
	/** Invalid frames and rejected requests of one HTTP/2 connection; then it is closed. */
	invalidFrames: 100,
	/** Settings, pings that follow no data, and cancelled requests on one HTTP/2 connection in ten seconds; then it is closed. */
	controlFrames: 1_000,
} as const;

/**
 * Fills in the defaults and checks the ranges.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a limit is unknown or out of range.
 */
export function resolveGatewayLimits(given: Partial<GatewayLimits> = {}): GatewayLimits {
	const limits = withDependentDefaults(resolveLimitTable(gatewayLimitTable, given), given);
	if (limits.headersTimeoutMs > limits.requestTimeoutMs) {
		reject(
			`headersTimeoutMs (${limits.headersTimeoutMs}) must not be longer than requestTimeoutMs (${limits.requestTimeoutMs})`,
		);
	}
	if (limits.bodyBytes > limits.bodiesBytes) {
		reject(
			`bodyBytes (${limits.bodyBytes}) must not be larger than bodiesBytes (${limits.bodiesBytes})`,
		);
	}
	return limits;
}

/** The default of a limit gives way to a related limit that is set. */
function withDependentDefaults(
	limits: GatewayLimits,
	given: Partial<GatewayLimits>,
): GatewayLimits {
	const fitting = Math.max(limits.guestBodyBytes, Math.min(limits.bodyBytes, limits.bodiesBytes));
	return {
		...limits,
		bodyBytes: given.bodyBytes ?? fitting,
		guestBodyBytes: given.guestBodyBytes ?? given.bodyBytes ?? limits.guestBodyBytes,
		jsonEntries: given.jsonEntries ?? Math.max(limits.jsonEntries, limits.guestJsonEntries),
		guestJsonEntries: given.guestJsonEntries ?? given.jsonEntries ?? limits.guestJsonEntries,
	};
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `The gateway cannot start: ${reason}.`);
}
