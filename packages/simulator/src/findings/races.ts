import type { PreemptionPoint, ScriptedCall } from '../workload/script/script.ts';

type Calls = readonly ScriptedCall[];

/** A call, and the work that it may preempt. */
interface Race {
	readonly rival: ScriptedCall;
	readonly paused: Pick<PreemptionPoint, 'call' | 'handler'>;
}

type Pause = Omit<PreemptionPoint, keyof Race['paused']>;

/**
 * Yields the interleavings of saved calls, the likeliest to fail first. Takes for each whether its run has reached the pause,
 * and so learns how many transactions a handler has.
 */
export function* interleavingsOf(calls: Calls): Generator<Calls, void, boolean> {
	const races = racesOf(calls).toSorted(
		(left, right) => Number(wasAimed(right)) - Number(wasAimed(left)),
	);
	for (const race of races) {
		const atWrite = (number: number, until: Pause['until']) =>
			interleaved(calls, race, { before: 'write', number, until });
		let writes = 0;
		while (yield atWrite(writes + 1, 'commit')) writes++;
		for (let number = 1; number <= writes; number++) yield atWrite(number, 'end');
	}
	for (const race of races) {
		let number = 1;
		while (yield interleaved(calls, race, { before: 'read', number, until: 'end' })) number++;
	}
}

/** Lists the races among saved calls. The last ones come first, because earlier calls usually only prepare the data. */
function racesOf(calls: Calls): readonly Race[] {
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

function wasAimed({ rival: { rivalOf }, paused }: Race): boolean {
	return rivalOf !== undefined && rivalOf.call === paused.call;
}

function interleaved(calls: Calls, race: Race, pause: Pause): Calls {
	const preempts = { ...race.paused, ...pause };
	return withIsolated(calls, race).map((call) =>
		call.id === race.rival.id ? { ...call, preempts } : call,
	);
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
