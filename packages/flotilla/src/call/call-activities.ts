import type { Operation } from '../contract/compile-operations.ts';
import { throwInvalidContract } from '../contract/invalid-contract.ts';
import { telemetryLimits } from '../telemetry/limits.ts';
import type { Activity, Telemetry } from '../telemetry/telemetry.ts';
import type { InvokeOptions } from './call-context.ts';

/** How a call has reached this process. */
type Way = 'local' | 'transport' | 'queue';

/** The recorders of an operation: one for each caller and way, because spans name both. */
export class CallActivities {
	readonly #telemetry: Telemetry;
	readonly #operation: Operation;
	readonly #isRemote: boolean;
	readonly #known: Record<Way, Map<string | undefined, Activity>> = {
		local: new Map(),
		transport: new Map(),
		queue: new Map(),
	};
	#lastCaller: string | undefined = undefined;
	#lastWay: Way = 'local';
	#last: Activity;

	/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID` for an impossible SLO. */
	constructor(telemetry: Telemetry, operation: Operation, isRemote: boolean) {
		if (!isRemote) {
			checkSlo(operation);
			announceSlo(telemetry, operation);
		}
		this.#telemetry = telemetry;
		this.#operation = operation;
		this.#isRemote = isRemote;
		this.#last = this.#find(undefined, 'local');
	}

	/** @param peer The calling service. */
	of(peer: string | undefined, options: InvokeOptions | undefined): Activity {
		const caller = peer ?? (options?.isExternal ? 'gateway' : undefined);
		const remote = options?.remote;
		const way = remote === undefined ? 'local' : remote.isQueued ? 'queue' : 'transport';
		if (caller !== this.#lastCaller || way !== this.#lastWay) {
			this.#last = this.#find(caller, way);
			this.#lastCaller = caller;
			this.#lastWay = way;
		}
		return this.#last;
	}

	#find(given: string | undefined, way: Way): Activity {
		const known = this.#known[way];
		const caller =
			known.size < telemetryLimits.seriesPerMetric || known.has(given) ? given : 'other';
		const found = known.get(caller) ?? this.#create(caller, way);
		known.set(caller, found);
		return found;
	}

	#create(caller: string | undefined, way: Way): Activity {
		const { address, service, version, name, slo } = this.#operation;
		const side = this.#isRemote
			? ({
					kind: way === 'queue' ? 'producer' : 'client',
					service: caller,
					peer: service,
					metric: 'rpc.client.call.duration',
					help: 'Duration of calls to operations that run elsewhere.',
				} as const)
			: ({
					kind: way === 'queue' ? 'consumer' : 'server',
					service,
					peer: caller,
					metric: 'rpc.server.call.duration',
					help: 'Duration of calls to operations.',
				} as const);
		// The caller's span carries the SLO: it exists even if no instance responds.
		const promised = slo && {
			'flotilla.slo.latency_ms': slo.latencyMs,
			'flotilla.slo.target': slo.target,
		};
		return this.#telemetry.activity({
			...side,
			name: address,
			labels: { 'rpc.service': `${service}@${version}`, 'rpc.method': name },
			attributes: {
				...(way === 'transport' ? { 'flotilla.remote': true } : promised),
				...(way === 'queue' && { 'flotilla.job': true }),
				...(this.#operation.streaming && { 'flotilla.stream': true }),
			},
			message: 'call',
		});
	}
}

/** A collector learns of an SLO before the first call. */
function announceSlo({ metrics }: Telemetry, { service, version, name, slo }: Operation): void {
	if (slo === undefined) return;
	const help = 'The share of calls that must succeed within `latency_ms`.';
	metrics.gauge('flotilla.slo.target', help, {
		'rpc.service': `${service}@${version}`,
		'rpc.method': name,
		latency_ms: String(slo.latencyMs),
	}).value = slo.target;
}

/** `contract()` does not check it, because browsers would load the check. */
function checkSlo({ address, slo, streaming }: Operation): void {
	if (slo === undefined) return;
	if (streaming) throwInvalidContract(`${address} is invalid: a streaming result has no SLO.`);
	const { latencyMs, target } = slo;
	if (Number.isFinite(latencyMs) && latencyMs > 0 && target > 0 && target < 1) return;
	throwInvalidContract(
		`${address} is invalid: its SLO is ${JSON.stringify(slo)}, but needs 'latencyMs' above 0 and 'target' between 0 and 1.`,
	);
}
