import type { Principal } from 'flotilla';

/** Adjusts the calls of `world.runWorkload`. Operations are named as for `flotilla call`: `orders.place`. */
export interface WorkloadOptions {
	/**
	 * Inputs that the generator would not find, by operation. An example may have only some of the fields: the others are
	 * generated. Most calls of that operation then use one.
	 *
	 * @example
	 * { 'orders.place': [{ coupon: 'WELCOME' }] }
	 */
	readonly examples?: Readonly<Record<string, readonly object[]>>;
	/** Operations not to call. */
	readonly exclude?: readonly string[];
	/** Commands to call although they have no `auth`. In an app where others have it, they count as internal. */
	readonly include?: readonly string[];
	/**
	 * The callers. Default: three subjects, each with the scope that the operation requires. They are in two tenants if the code of
	 * the app may read a tenant, and otherwise in none. Set them if only a package reads it.
	 */
	readonly principals?: readonly Principal[];
	/** About how many calls a run makes, 1 to 10_000. Default: 30 for each command, but 90 to 240; with more than 60 commands, 4 for each, up to 1,200. */
	readonly calls?: number;
}
