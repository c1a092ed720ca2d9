import { type GatewayLimits, gatewayLimitTable } from '@flotilla/gateway/limits';
import { type Limits, type LimitTable, limitTable } from 'flotilla/run';
import type { Config } from './config.ts';

/** Selects the configured limits that `run()` takes. */
export function runLimitsOf({ limits }: Config): Partial<Limits> {
	return within(limitTable, limits);
}

/** Selects the configured limits that `gateway()` takes. */
export function gatewayLimitsOf({ limits }: Config): Partial<GatewayLimits> {
	return within(gatewayLimitTable, limits);
}

function within(table: LimitTable, limits: Config['limits'] = {}): Record<string, number> {
	return Object.fromEntries(Object.entries(limits).filter(([name]) => name in table));
}
