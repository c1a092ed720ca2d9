/** An implementation of the shop, and its processes. */
export interface ShopKind {
	/** The services of each process: users, products, orders, payments and gateway, each once. */
	readonly processes: readonly (readonly string[])[];
	/** The source files and directories of the implementation. */
	readonly sources: readonly string[];
	/** The command of each process. */
	readonly command: readonly string[];
	/** Additional environment variables for each process. */
	readonly environment?: Readonly<Record<string, string>>;
	/** The maximum delay before it resumes interrupted work after a crash; 0 if it never does. */
	readonly resumesAfterMs: number;
	/** Selects `id` and `status` of all orders, if no table `orders` has them. */
	readonly ordersSql?: string;
	readonly onPostgres?: true;
	/** Whether `orderBudgets` apply to it. */
	readonly hasCountBudgets?: true;
}

export const services: readonly string[] = ['users', 'products', 'orders', 'payments'];
export const oneProcess: ShopKind['processes'] = [[...services, 'gateway']];
export const processEach: ShopKind['processes'] = [...services, 'gateway'].map((name) => [name]);

/**
 * Each shop waits while the others have their rounds. In an idle process V8 would reduce the heap and discard most of the
 * optimized code with it, so the rounds would measure the compiler in spite of the warm-up.
 */
export const node: readonly string[] = [process.execPath, '--no-memory-reducer'];
