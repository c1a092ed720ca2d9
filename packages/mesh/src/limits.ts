/** The bounds of a mesh. */
export const meshLimits = {
	/** The rules of a policy. A longer one is rejected. */
	rules: 10_000,
	/** The services of a mesh. A policy for more is rejected. */
	services: 1_000,
	/** The instances of one service in the registry. Further ones are rejected. */
	endpoints: 1_000,
	/** The processes with a certificate, and the join tokens of the last ten minutes. Further ones are rejected. */
	processes: 10_000,
	/** The processes and threads that one process lets join, with their unused tokens. Further ones are rejected. */
	delegated: 500,
	/** The services in one certificate. A token for more is rejected. */
	servicesOfProcess: 100,
	/** The pairs of caller and callee whose calls are counted. Calls of further pairs are only decided. */
	countedPairs: 10_000,
	/** The open xDS streams of an agent. Further ones get RESOURCE_EXHAUSTED. */
	xdsStreams: 1_000,
	/** The size of an xDS request. A larger one ends its stream. */
	xdsRequestBytes: 262_144,
	/** The joins in a minute, and the attempts of one address. Further ones get `FLOTILLA_RATE_LIMITED`. */
	joinsPerMinute: 600,
	/** The requests of one process to the control plane in a minute. Further ones get `FLOTILLA_RATE_LIMITED`. */
	requestsPerMinute: 600,
	/** The characters that are kept of the reason of an xDS client. */
	nackLength: 1_000,
	/** The life of a join token. */
	joinTokenMs: 600_000,
	/** The longest life of a certificate, which is also the default. */
	certificateMs: 86_400_000,
	/** The shortest life of a certificate. */
	certificateMinMs: 30_000,
	/** A certificate is valid for so long before it was signed, for clocks that are behind. */
	clockSkewMs: 3_600_000,
	/** The life of the token of a principal. */
	principalTokenMs: 60_000,
	/** The tokens of principals that a process remembers. Beyond it, it signs or verifies again. */
	principalTokens: 5_000,
	/** The longest time between two reports of a process, and the timeout for a response of the control plane. */
	reportMs: 10_000,
	/** An instance without a report for so long leaves the registry, unless its service has no other. */
	silenceMs: 30_000,
	/** The connections on each port of a proxy; a quarter of them for one address in the mesh. Further ones are closed. */
	proxyConnections: 1_000,
	/** How long a proxy keeps trying further instances for a request that has reached none. */
	proxyFailoverMs: 9_000,
	/** The largest body that a proxy keeps for another instance, in case the app behind the first one is down. */
	proxyKeptBytes: 65_536,
	/** A proxy ends a request after so long without a byte. */
	proxyIdleMs: 60_000,
} as const;
