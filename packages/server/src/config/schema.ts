import { gatewayLimitTable } from '@flotilla/gateway/limits';
import { type LimitTable, limitTable } from 'flotilla/internal';
import { options } from './options.ts';
import { group, integer, type Option, type Options } from './value-types.ts';

/** Converts a key to the form of a variable: `limits.bodyBytes` to `FLOTILLA_LIMITS_BODY_BYTES`. */
export function variableOf(key: string): `FLOTILLA_${string}` {
	return `FLOTILLA_${key.replaceAll(/\.|(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase()}`;
}

function optionsOf(table: LimitTable): Options {
	const entries = Object.entries(table).map(([name, limit]): [string, Option] => [
		name,
		{
			type: integer(limit.min, limit.max),
			description: limit.description,
			default: limit.default,
			variable: variableOf(`limits.${name}`),
		},
	]);
	return Object.fromEntries(entries);
}

/** The limits of the runtime and of the gateway, in one flat group. */
export const limitOptions: Options = optionsOf({ ...limitTable, ...gatewayLimitTable });

/** Every key of the configuration. */
export const schema: Options = {
	...options,
	limits: {
		type: { ...group('LimitsConfig', limitOptions), expected: '{ drainMs, bodyBytes, ... }' },
		description: 'Overrides limits of the runtime and the gateway.',
	},
};
