import { FlotillaError } from '../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../errors/unknown-options.ts';
import {
	defaultsOf,
	type LimitDefinition,
	type Limits,
	type LimitTable,
	type LimitValues,
	limitTable,
} from '../limits.ts';

/**
 * Checks limits against their table, and fills in the defaults. `undefined` stands for the default.
 *
 * @returns A frozen object with every limit of the table.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a limit is unknown or out of range.
 */
export function resolveLimitTable<Table extends LimitTable>(
	table: Table,
	given: Partial<LimitValues<Table>> = {},
): LimitValues<Table> {
	rejectUnknownOptions('limits', given, table);
	const set = Object.entries(given).filter(([, value]) => value !== undefined);
	for (const [name, value] of set) checkRange(name, value, table[name] as LimitDefinition);
	return Object.freeze({ ...defaultsOf(table), ...Object.fromEntries(set) });
}

/**
 * The limits that `run(app, { limits })` would apply.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a limit is unknown or out of range, or contradicts another.
 */
export function resolveLimits(given?: Partial<Limits>): Limits {
	const limits = resolveLimitTable(limitTable, given);
	const { accessTokenTtlMs, sessionTtlMs } = limits;
	if (accessTokenTtlMs > sessionTtlMs) {
		reject(
			`The limit 'accessTokenTtlMs' is ${accessTokenTtlMs}, but must not exceed 'sessionTtlMs', which is ${sessionTtlMs}.`,
		);
	}
	return limits;
}

/**
 * How long a supervisor should wait between SIGTERM and SIGKILL. A stopping process waits up to `drainMs` each for the
 * gateway's requests, for calls, for deliveries and for `stop` of its services, and then closes its databases.
 */
export function shutdownTimeoutMs({ drainMs }: Pick<Limits, 'drainMs'>): number {
	return 4 * drainMs + 5_000;
}

function checkRange(name: string, value: unknown, { min, max, unit }: LimitDefinition): void {
	const isWhole = Number.isSafeInteger(value) || value === Infinity;
	if (isWhole && Number(value) >= min && Number(value) <= max) return;
	const shown = typeof value === 'number' ? value : `of type ${typeof value}`;
	const range = `${min} to ${max}${unit === 'count' ? '' : ` ${unit}`}`;
	reject(`The limit '${name}' is ${shown}, but must be a whole number from ${range}.`);
}

function reject(message: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
