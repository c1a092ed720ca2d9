import { limits } from '../limits.ts';
import type { PreemptionPoint, ScriptedCall } from '../workload/script/script.ts';

type Calls = readonly ScriptedCall[];

/** A call, and the work that it may preempt. */
export interface Race {
	readonly rival: ScriptedCall;
	readonly paused: Pick<PreemptionPoint, 'call' | 'handler'>;
}

/** Lists the races among saved calls. The last ones come first, because earlier calls usually only prepare the data. */
export function racesOf(calls: Calls): readonly Race[] {
	return calls.toReversed().flatMap((call, index, reversed) => {
		const needed = reversed
			.slice(index)
			.flatMap(({ links = [] }) => links.map((link) => link.call));
		const overlapped = reversed
			.slice(index + 1)
			.filter((earlier) => overlaps(earlier, call) && !needed.includes(earlier.id));
		const ofCalls = overlapped.flatMap((earlier) => [
			{ rival: call, paused: { call: earlier.id } },
			{ rival: earlier, paused: { call: call.id } },
		]);
		const { rivalOf } = call;
		if (rivalOf === undefined || overlapped.some(({ id }) => id === rivalOf.call)) return ofCalls;
		// Shrinking may have removed that call, and a later version may have other steps.
		const cause = calls.find(({ id }) => id === rivalOf.call);
		const handler = rivalOf.handler.replace(/ in .*/s, '');
		return cause === undefined
			? [...ofCalls, { rival: call, paused: { handler } }]
			: [{ rival: call, paused: { handler, call: cause.id } }, ...ofCalls];
	});
}

function overlaps({ endMs = Infinity, skippedMs }: ScriptedCall, later: ScriptedCall): boolean {
	return later.startMs < endMs && later.skippedMs === skippedMs;
}

/** Yields the calls with the rival at each transaction of the paused work, from the first one on. */
export function* interleavingsOf(calls: Calls, race: Race): Generator<Calls> {
	const isolated = withIsolated(calls, race);
	for (let transaction = 1; transaction <= limits.preemptionPoints; transaction++) {
		for (const until of ['commit', 'end'] as const) {
			const preempts = { ...race.paused, transaction, until };
			yield isolated.map((call) => (call.id === race.rival.id ? { ...call, preempts } : call));
		}
	}
}

/** Puts the rival directly behind the paused call, and takes both out of their other races. */
function withIsolated(calls: Calls, { rival, paused }: Race): Calls {
	const own = calls.find(({ id }) => paused.handler === undefined && id === paused.call);
	const pair = own === undefined ? [rival] : [own, rival];
	// Only there do both have the responses that they need.
	const last = calls.findLast((call) => pair.includes(call));
	return calls
		.filter((call) => call === last || !pair.includes(call))
		.flatMap((call) => (call === last ? pair : [call]))
		.map(({ rivalOf, preempts: _, ...call }) => {
			const isInvolved =
				rivalOf?.call === paused.call ||
				pair.some(({ id }) => id === call.id || id === rivalOf?.call);
			return rivalOf === undefined || isInvolved ? call : { ...call, rivalOf };
		});
}
