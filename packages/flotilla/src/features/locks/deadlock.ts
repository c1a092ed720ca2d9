import type { QueuedClaim } from '../../host/lock-store.ts';

/** Sorts claims into the queues of their locks, each with its holder first. */
export function queuesOf(
	claims: readonly QueuedClaim[],
): ReadonlyMap<string, readonly QueuedClaim[]> {
	const ordered = claims.toSorted((one, other) => one.token - other.token);
	return Map.groupBy(ordered, ({ name }) => name);
}

/**
 * Finds the cycles of the wait-for graph. Each is a list of waiting claims: the call of the next one holds the lock for
 * which a claim waits. It begins with the youngest call, which must fail. Every process that reads the same claims picks
 * the same one, so they need no agreement.
 */
export function findDeadlocks(claims: readonly QueuedClaim[]): readonly (readonly QueuedClaim[])[] {
	const queues = queuesOf(claims);
	const holderOf = ({ name }: QueuedClaim): string | undefined => queues.get(name)?.[0]?.id;
	const waiters = claims.filter((claim) => claim.holds.length > 0 && holderOf(claim) !== claim.id);
	/** The waits of older calls, by each claim that these calls hold. This part of the graph has no cycle. */
	const waits = new Map<string | undefined, QueuedClaim[]>();
	const cycles: (readonly QueuedClaim[])[] = [];
	for (const waiter of waiters.sort((one, other) => (birthOf(one) < birthOf(other) ? -1 : 1))) {
		const cycle = findPath(
			waiter,
			(claim) => waits.get(holderOf(claim)) ?? [],
			(claim) => waiter.holds.some((id) => id === holderOf(claim)),
		);
		if (cycle !== undefined) cycles.push(cycle);
		else for (const id of waiter.holds) waits.set(id, [...(waits.get(id) ?? []), waiter]);
	}
	return cycles;
}

/** A call is as old as its first lock. Ids begin with a time; a wrong clock only changes the call that fails. */
function birthOf({ holds, id }: QueuedClaim): string {
	return `${holds[0]} ${id}`;
}

/** Finds a shortest path by breadth-first search. */
function findPath<T>(
	start: T,
	next: (node: T) => readonly T[],
	isGoal: (node: T) => boolean,
): readonly T[] | undefined {
	const cameFrom = new Map<T, T | undefined>([[start, undefined]]);
	for (const node of cameFrom.keys()) {
		if (isGoal(node)) {
			const path: T[] = [];
			for (let at: T | undefined = node; at !== undefined; at = cameFrom.get(at)) path.push(at);
			return path.reverse();
		}
		for (const other of next(node)) if (!cameFrom.has(other)) cameFrom.set(other, node);
	}
	return undefined;
}
