import { isDeepStrictEqual } from 'node:util';
import type { SimulatedLogRecord } from '../../machine/logs.ts';
import { lineAndCallerOf } from '../../recording/call-site.ts';
import { type Recording, textOf } from '../../recording/recording.ts';
import { type Action, SIGNALS, WAITS } from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

const DROPPED = 'a saga skipped a signal that does not match its schema';

/** Finds the sender and the wait of each signal that the platform has dropped because of its data. Its log says so, so this is certain. */
export function droppedSignals({ logs, runs }: Recording): Suspicion[] {
	const drops = logs.items.filter(({ message }) => message === DROPPED);
	return drops.flatMap((drop) => {
		const { saga, operation, signal } = drop.fields;
		const waits = runs
			.filter(({ address, key, service }) => address === operation && key === `${service}/${saga}`)
			.flatMap(({ actions }) => actions)
			.filter(({ target, input }) => target === WAITS && [input].flat().includes(signal));
		const wait = waits.findLast(({ atMs }) => atMs <= drop.atMs);
		if (wait === undefined) return [];
		const sent = runs
			.filter(({ service }) => service === wait.run.service)
			.flatMap(({ actions }) => actions)
			.filter((one) => maySend(one, drop) && !waits.some((other) => hasReceived(other, one)));
		// A sender may not have learnt of its commit. Without its line, a comment there could not dismiss the finding.
		return sent.length === 0 ? [] : suspicionOf(drop, wait, sent);
	});
}

function maySend(action: Action, { fields, atMs }: SimulatedLogRecord): boolean {
	const { target, input, options, transaction } = action;
	const isSent = transaction?.committedMs !== undefined && action.atMs <= atMs;
	return target === SIGNALS && input === fields.saga && options === fields.signal && isSent;
}

function hasReceived({ input, end }: Action, { options: name, data = null }: Action): boolean {
	const expected = Array.isArray(input) ? { name, data } : data;
	return end !== undefined && 'result' in end && isDeepStrictEqual(end.result, expected);
}

/** @param sent The log does not say which of these signals it means, so the finding has each of their lines. */
function suspicionOf(
	{ fields, atMs }: SimulatedLogRecord,
	wait: Action,
	sent: readonly Action[],
): Suspicion {
	const byLine = new Map(sent.map((one) => [textOf(lineAndCallerOf([one.site])), one]));
	const senders = [...byLine.values()];
	return {
		check: 'dropped-signal',
		name: `${wait.run.name} drops the signal '${fields.signal}'`,
		isCertain: true,
		summary: `The saga continued to wait, because the data of the signal does not match its schema: ${fields.error}`,
		lines: [
			...senders.map(({ site }) => ({ role: 'sent', sites: [site], isOwn: true })),
			{ role: 'awaited', sites: [wait.site], isOwn: true },
		],
		remedy: 'Send data that the schema of the wait accepts.',
		runs: [wait.run, ...senders.map(({ run }) => run)],
		atMs,
	};
}
