import { Forwarder } from '@flotilla/http/proxy';
import type { Fleet } from 'flotilla/run';
import { fixedLimits, type GatewayLimits } from '../limits.ts';

/** The connections of a gateway to external services, for all its proxy routes. */
export function openForwarder({ host, telemetry }: Fleet, limits: GatewayLimits): Forwarder {
	return new Forwarder({
		clock: host.clock,
		reusesConnections: true,
		waiting: limits.upstreamConnections,
		failoverConnectMs: fixedLimits.proxyConnectMs,
		responseIdleMs: fixedLimits.proxyIdleMs,
		stallMs: limits.stallTimeoutMs,
		tunnelIdleMs: limits.keepAliveTimeoutMs,
		onEjected: (target, error) =>
			telemetry.log('warn', 'a proxy target is unreachable, and is ejected', { target, error }),
		onRestored: (target) => telemetry.log('info', 'a proxy target has recovered', { target }),
	});
}
