import type { Scalar } from '../workload/entity.ts';
import { replaced } from '../workload/script/links.ts';
import type { CallLink } from '../workload/script/script.ts';
import { scalarsOf } from './calls.ts';
import { isCall, type ReferenceCall } from './counterexample.ts';
import type { Entry } from './entry.ts';
import { leavesOf } from './facts.ts';

/** The calls that prepare one thing for a command. A longer life is not worth repeating. */
const CALLS_MAX = 5;

/**
 * Makes the thing that a call names once more, by repeating the calls that have created and changed it.
 *
 * @param send Returns the result of a call; `undefined` if it has failed.
 * @returns The same call about the new thing.
 */
export async function twinOf(
	call: ReferenceCall,
	link: CallLink,
	{
		entries,
		send,
	}: { readonly entries: readonly Entry[]; send(call: ReferenceCall): Promise<unknown> },
): Promise<ReferenceCall | undefined> {
	const life = entries
		.filter(({ execution }) => execution.changes.length > 0)
		.map(({ request }) => request)
		.filter(isCall)
		.filter(({ id }) => id < call.id)
		.filter(({ id, links }) => id === link.call || links?.some((one) => one.call === link.call));
	const [source, ...changes] = life;
	if (source?.id !== link.call || life.length > CALLS_MAX) return undefined;
	const [old, fresh] = [valueAt(call, link.to), valueAt(await send(source), link.from)];
	if (fresh === undefined || fresh === old) return undefined;
	const renamed = (one: ReferenceCall): ReferenceCall =>
		scalarsOf(one)
			.filter(({ value }) => value === old)
			.reduce((whole, { path }) => replaced(whole, path, fresh as Scalar) as ReferenceCall, one);
	for (const change of changes) await send(renamed(change));
	return renamed(call);
}

function valueAt(whole: unknown, path: readonly string[]): unknown {
	return leavesOf(whole).find((leaf) => leaf.path.join() === path.join())?.value;
}
