import { isFailedRequest } from '../recording/records.ts';
import { fireLongTimeouts } from '../workload/long-timeouts.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { type Oracles, type Proof, repliesTo, stableOf, VARIANTS } from './comparison.ts';
import { questionOf, type ReferenceCall } from './counterexample.ts';
import { factsOfReply, factsOfRows, VolatileFields } from './facts.ts';
import type { Execution, Reply, State } from './reference-run.ts';

/** A cache that expires within this time is stale on purpose. */
const EXPIRY_MS = 2 * 86_400_000;
/** The same for one that counts by intervals or by the monotonic clock, which skipped time does not move. */
const SLOW_EXPIRY_MS = 600_000;

/** The states in which an instance serves the queries, while another one makes a history. */
const STATES_SEEN = 8;

export interface MemoryOptions {
	readonly host: WorkloadWorld;
	/** Whether to wait for `SLOW_EXPIRY_MS`, which takes a second of CPU time. */
	readonly isPatient: boolean;
	/** Those of a history. With them, it examines a process that has served only the queries, and not the current one. */
	readonly states?: readonly State[] | undefined;
}

/**
 * Compares the responses of the current process with those of new ones. It leaves the run in another state.
 *
 * @param probes Their queries should have been called before the last commands.
 */
export async function memoryProofOf(
	{ reference }: Oracles,
	probes: readonly ReferenceCall[],
	{ host, isPatient, states }: MemoryOptions,
): Promise<Proof | undefined> {
	const asked = probes.filter((probe) => reference.isQuery(probe));
	const queries = [...new Map(asked.map((call) => [questionOf(call), call])).values()];
	const calls = states === undefined ? probes : queries;
	if (states !== undefined) await serveBeside(reference, queries, states);
	if (isPatient) {
		host.progressed(SLOW_EXPIRY_MS);
		await host.world.sleep(SLOW_EXPIRY_MS);
		await fireLongTimeouts(host);
	}
	if (!(await reference.skip(EXPIRY_MS))) return undefined;
	// A cache may refresh itself after it has responded.
	await repliesTo(queries, reference);
	if (!(await reference.rest())) return undefined;
	const state = reference.save();
	const warm = await executionsOf(calls, reference);

	const volatile = new VolatileFields();
	const differs = (index: number, reply: Reply | undefined): boolean => {
		const [{ operation }, own] = [calls[index] as ReferenceCall, replyOf(warm[index])];
		if (own === undefined || reply === undefined) return false;
		return !volatile.areEqual(factsOfReply(operation, own), factsOfReply(operation, reply));
	};
	const cold: (readonly Execution[])[] = [];
	for (const variant of [0, ...VARIANTS]) {
		await reference.restore(state, variant);
		const executions = await executionsOf(calls, reference);
		if (!executions.some((one, index) => differs(index, replyOf(one)))) return undefined;
		cold.push(executions);
	}
	const [same = [], ...varied] = cold;
	const probed = stableOf(
		calls,
		varied.map((all) => all.map(replyOf)),
		{ volatile },
	);
	const index = probed.findIndex(
		({ reply, facts }, at) => facts && differs(at, reply) && differs(at, replyOf(same[at])),
	);
	const [call, reply, expected] = [calls[index], replyOf(warm[index]), probed[index]?.reply];
	if (!call || !reply || !expected) return undefined;

	const first = warm.slice(0, index).findIndex(({ changes }, at) => {
		const others = varied.map((all) => factsOfRows(all[at]?.changes ?? []));
		volatile.learn(others);
		return volatile.unexplained(factsOfRows(changes), others).length > 0;
	});
	const execution = warm[first < 0 ? index : first] as Execution;
	const [run] = execution.runs;
	const kind = states ? 'other instance' : 'memory';
	return (
		run && {
			difference: { kind, execution, references: [], run, fields: [], isSeen: false },
			witnesses: [{ call, reply, expected }],
			...(calls[first] && { cause: calls[first] }),
		}
	);
}

/** Makes calls one at a time, up to a command that cannot be compared. Processes poll at different moments, so it waits for that too. */
async function executionsOf(
	calls: readonly ReferenceCall[],
	reference: Oracles['reference'],
): Promise<readonly Execution[]> {
	const executions: Execution[] = [];
	for (const call of calls) {
		const execution = await reference.perform(call);
		const hasEffect = execution.steps.some((step) => step.hasEffect);
		if (!reference.isQuery(call) && replyOf(execution) === undefined) break;
		if (hasEffect && !(await reference.rest())) break;
		executions.push(execution);
	}
	return executions;
}

/** The failure of an external server is not recorded, so another process may not meet it. */
function replyOf(execution: Execution | undefined): Reply | undefined {
	const actions = execution?.runs.flatMap((run) => run.actions) ?? [];
	return execution?.isComplete && !actions.some(isFailedRequest) ? execution.replies[0] : undefined;
}

async function serveBeside(
	reference: Oracles['reference'],
	queries: readonly ReferenceCall[],
	states: readonly State[],
): Promise<void> {
	const changed = states.filter((state, index) => state.images !== states[index + 1]?.images);
	const stride = Math.ceil(changed.length / STATES_SEEN);
	const seen = changed.filter((_, index) => (changed.length - 1 - index) % stride === 0);
	for (const [index, state] of seen.entries()) {
		if (index === 0) await reference.restore(state);
		else reference.replace(state);
		if (index < seen.length - 1) await repliesTo(queries, reference);
	}
}
