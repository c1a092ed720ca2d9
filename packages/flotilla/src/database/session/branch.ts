import { AsyncLocalStorage } from 'node:async_hooks';

/** The branches that the running code is in, from the innermost outwards. */
export interface BranchPath {
	readonly branch: Branch;
	readonly outer: BranchPath | undefined;
}

const paths = new AsyncLocalStorage<BranchPath>();

/**
 * One of the concurrent parts of a transaction's function. A savepoint belongs to the innermost branch of the code that creates
 * it, and may undo only the work of that branch.
 */
export class Branch {
	/** Whether its function has thrown. Work that it has left running must not outlive the rollback. */
	hasFailed = false;

	/** Runs `work`, with everything that it awaits, in this branch and in those of the caller. */
	run<T>(work: () => T): T {
		return paths.run({ branch: this, outer: paths.getStore() }, work);
	}
}

/** The branches of the running code; `undefined` outside any. */
export function currentBranches(): BranchPath | undefined {
	return paths.getStore();
}

/**
 * Runs the function of a nested transaction in a new branch.
 *
 * @param transact Creates a savepoint, calls its argument, and then releases the savepoint or rolls it back.
 */
export function runNested<Client, T>(
	work: (client: Client) => PromiseLike<T> | T,
	transact: (work: (client: Client) => Promise<T>) => PromiseLike<T>,
): Promise<T> {
	const branch = new Branch();
	const watched = async (client: Client): Promise<T> => {
		try {
			return await work(client);
		} catch (error) {
			branch.hasFailed = true;
			throw error;
		}
	};
	return branch.run(async () => await transact(watched));
}
