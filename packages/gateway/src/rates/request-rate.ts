import type { Contract } from 'flotilla';
import type { Rate } from 'flotilla/internal';
import type { Reachable } from '../reachable.ts';
import { throwInvalidOptions } from '../rejections.ts';

/** How often operations may be called, by whatever protocol. */
export interface RequestRate {
	/**
	 * Each address, each principal, each API key or each operation is counted separately. Guests have no
	 * principal and no key: only the other two limit them.
	 */
	readonly by: 'address' | 'principal' | 'apiKey' | 'operation';
	/** The number of calls in a period, 1 to 1_000_000; all of them may come at once. */
	readonly requests: number;
	/** The length of the period, 1 to 86_400. */
	readonly perSeconds: number;
	/** The operations and routes that count, such as `products.search` and `/erp/*`. Default: all. */
	readonly operations?: readonly string[];
}

/** A rate with everything that counting needs. */
export interface CountedRate extends Rate {
	/** The name in the header `RateLimit`: `address`, `address-2`. */
	readonly name: string;
	readonly by: RequestRate['by'];
	/** Undefined for all operations. */
	readonly operations: ReadonlySet<Reachable> | undefined;
}

/**
 * Checks the rates of a gateway.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a number is out of its range, or an operation is unknown.
 */
export function countedRates(
	rates: readonly RequestRate[],
	contracts: readonly Contract[],
	routes: readonly Reachable[],
): readonly CountedRate[] {
	const all = new Map(routes.map((route) => [route.address, [route]]));
	for (const operation of contracts.flatMap(({ operations }) => [...operations.values()])) {
		const name = `${operation.service}.${operation.name}`;
		all.set(name, [...(all.get(name) ?? []), operation]);
	}
	return rates.map(({ by, requests, perSeconds, operations }, index) => {
		if (!['address', 'principal', 'apiKey', 'operation'].includes(by))
			throwInvalidOptions(`a rate counts by '${by}'`);
		checkRange('requests', requests, 1_000_000);
		checkRange('perSeconds', perSeconds, 86_400);
		const earlier = rates.slice(0, index).filter((other) => other.by === by).length;
		return {
			name: earlier === 0 ? by : `${by}-${earlier + 1}`,
			by,
			count: requests,
			periodMs: perSeconds * 1_000,
			operations: operations && new Set(operations.flatMap((name) => operationsNamed(name, all))),
		};
	});
}

export function rateInWords({ by, count, periodMs }: CountedRate): string {
	const client = by === 'apiKey' ? 'API key' : by;
	return `${count} requests in ${periodMs / 1_000} seconds are allowed for each ${client}`;
}

function operationsNamed(
	wanted: string,
	all: ReadonlyMap<string, readonly Reachable[]>,
): readonly Reachable[] {
	return (
		all.get(wanted) ??
		throwInvalidOptions(`a rate names the operation '${wanted}', which does not exist`)
	);
}

function checkRange(name: string, value: number, max: number): void {
	if (Number.isInteger(value) && value >= 1 && value <= max) return;
	throwInvalidOptions(`${name} of a rate is ${value}, but must be 1 to ${max}`);
}
