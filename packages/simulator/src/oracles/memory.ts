import { fireLongTimeouts } from '../workload/long-timeouts.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { type Oracles, type Proof, repliesTo, stableOf } from './comparison.ts';
import type { ReferenceCall } from './counterexample.ts';
import { factsOfReply, VolatileFields } from './facts.ts';
import type { Reply } from './reference-run.ts';
import { changesBetween } from './tables.ts';

/** A cache that expires within this time is stale on purpose. */
const EXPIRY_MS = 2 * 86_400_000;
/** The same for one that counts by intervals or by the monotonic clock, which skipped time does not move. */
const SLOW_EXPIRY_MS = 600_000;

/**
 * Compares the responses of the current process with those of its successors. It leaves the run in another state.
 *
 * @param queries They should have been called before the last commands.
 * @param isPatient Whether to wait for `SLOW_EXPIRY_MS`, which takes a second of CPU time.
 */
export async function memoryProofOf(
	{ reference }: Oracles,
	queries: readonly ReferenceCall[],
	{ host, isPatient }: { readonly host: WorkloadWorld; readonly isPatient: boolean },
): Promise<Proof | undefined> {
	if (isPatient) {
		host.progressed(SLOW_EXPIRY_MS);
		await host.world.sleep(SLOW_EXPIRY_MS);
		await fireLongTimeouts(host);
	}
	if (!(await reference.skip(EXPIRY_MS))) return undefined;
	// A cache may refresh itself after it has responded.
	await repliesTo(queries, reference);
	await reference.rest();
	const { rows } = reference.save();
	const executions = await Array.fromAsync(queries, (query) => reference.perform(query));
	const isSame = (index: number, reply: Reply | undefined, volatile: VolatileFields): boolean => {
		const { operation } = queries[index] as ReferenceCall;
		const { isComplete, replies } = executions[index] ?? {};
		if (!isComplete || replies?.[0] === undefined || reply === undefined) return true;
		return volatile.areEqual(factsOfReply(operation, replies[0]), factsOfReply(operation, reply));
	};

	const volatile = new VolatileFields();
	const cold: (readonly (Reply | undefined)[])[] = [];
	while (cold.length < 3) {
		await reference.restart();
		await reference.rest();
		const replies = await repliesTo(queries, reference);
		if (replies.every((reply, index) => isSame(index, reply, volatile))) return undefined;
		cold.push(replies);
	}
	if (changesBetween(rows, reference.save().rows).length > 0) return undefined;

	const probed = stableOf(queries, cold, volatile);
	const index = probed.findIndex(({ reply, facts }, at) => facts && !isSame(at, reply, volatile));
	const [call, execution, expected] = [queries[index], executions[index], probed[index]?.reply];
	const [run, reply] = [execution?.runs[0], execution?.replies[0]];
	if (!call || !execution || !run || !reply || !expected) return undefined;
	return {
		difference: { kind: 'memory', execution, references: [], run, fields: [], isSeen: false },
		witnesses: [{ call, reply, expected }],
	};
}
