import { eventsOf } from '../../linearizability/events.ts';
import type { Transaction } from './observations.ts';

/**
 * Yields pairs (earlier, later) whose transitive closure is the real-time order: the earlier
 * transaction returned before the later one was called. Keeps only the frontier, the returned
 * transactions without a returned successor, so each transaction has at most as many pairs as there
 * are concurrent clients.
 */
export function* realTimeOrder(
	transactions: readonly Transaction[],
): Generator<readonly [Transaction, Transaction]> {
	let frontier: readonly Transaction[] = [];
	const seenByCall = new Map<Transaction, readonly Transaction[]>();
	const committed = transactions.filter(({ isCommitted }) => isCommitted);
	for (const { operation, isCall } of eventsOf(committed.map(({ operation }) => operation))) {
		const transaction = committed[operation] as Transaction;
		if (isCall) {
			for (const earlier of frontier) yield [earlier, transaction];
			seenByCall.set(transaction, frontier);
		} else {
			const covered = new Set(seenByCall.get(transaction));
			frontier = [...frontier.filter((one) => !covered.has(one)), transaction];
		}
	}
}
