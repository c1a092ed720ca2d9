import { timelineOf } from '../../explanation/timeline.ts';
import type { Verdict } from '../../verdict.ts';
import { violation } from '../../violation.ts';
import { describeTransaction, type ReadWriteOperation } from '../transaction.ts';

/**
 * Finds a read of a value that an aborted transaction wrote: G1a, which no level allows. Must run
 * first, because `sessionsOf` drops aborted transactions, and the value would seem to come from
 * nowhere.
 *
 * @returns a violation, or `undefined` if there is no such read
 */
export function abortedRead(history: readonly ReadWriteOperation[]): Verdict | undefined {
	const written = new Map<string, ReadWriteOperation>();
	for (const operation of history) {
		for (const [kind, key, value] of operation.input) {
			const name = JSON.stringify([key, value]);
			// A committed transaction may have written the same value.
			const isFailed = operation.outcome === 'failed' && !written.has(name);
			if (kind === 'w' && (isFailed || operation.outcome !== 'failed'))
				written.set(name, operation);
		}
	}
	for (const reader of history) {
		if (reader.outcome !== 'ok') continue;
		for (const [kind, key, value] of reader.output ?? []) {
			const writer = written.get(JSON.stringify([key, value]));
			if (kind !== 'r' || writer?.outcome !== 'failed') continue;
			const describe = ({ input, output }: ReadWriteOperation): string =>
				describeTransaction(output ?? input);
			const lines = [
				`process ${writer.process} failed: ${describe(writer)}`,
				`process ${reader.process} read that: ${describe(reader)}`,
			];
			const summary = `process ${reader.process} read ${value} of key ${key} from a transaction that failed`;
			return violation(
				'G1a',
				summary,
				lines,
				timelineOf([writer, reader], describe, new Set([reader])),
			);
		}
	}
	return undefined;
}
