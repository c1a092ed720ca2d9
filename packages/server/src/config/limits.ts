import { type GatewayLimits, gatewayLimitTable } from '@flotilla/gateway/limits';
import { type LimitTable, limitTable, resolveLimits, shutdownTimeoutMs } from 'flotilla/internal';
import type { Limits } from 'flotilla/run';
import type { Config } from './config.ts';

/** Selects the configured limits that `run()` takes. */
export function runLimitsOf({ limits }: Config): Partial<Limits> {
	return within(limitTable, limits);
}

/** Selects the configured limits that `gateway()` takes. */
export function gatewayLimitsOf({ limits }: Config): Partial<GatewayLimits> {
	return within(gatewayLimitTable, limits);
}

/** How long a supervisor waits for a process to stop, in milliseconds. It follows `limits.drainMs`. */
export function stopTimeoutOf(config: Config): number {
	return shutdownTimeoutMs(resolveLimits(runLimitsOf(config)));
}

function within(table: LimitTable, limits: Config['limits'] = {}): Record<string, number> {
	return Object.fromEntries(Object.entries(limits).filter(([name]) => name in table));
}
