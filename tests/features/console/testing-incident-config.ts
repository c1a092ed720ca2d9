import type { FaultKind } from '@flotilla/console/contract';
import type { Config } from '@flotilla/server';
import { app, contract, service } from 'flotilla';

export const faults: readonly FaultKind[] = process.env.FLOTILLA_FULL
	? ['delay', 'freeze', 'cut', 'kill']
	: ['delay', 'freeze'];

export const LATENCY_MS = 200;

/** Each fault has a service of its own, so that all can last at once. */
export const serviceOf = (fault: FaultKind): string => `for${fault}`;

const services = faults.map((fault) => {
	const slo = { latencyMs: LATENCY_MS, target: 0.99 };
	const ping = { auth: 'public', http: `GET /${fault}`, timeoutMs: 1_500, slo } as const;
	return service(contract(serviceOf(fault), { version: 1, queries: { ping } }), () => ({
		queries: { ping: () => {} },
	}));
});

export default { app: app('incident', services) } satisfies Config;
