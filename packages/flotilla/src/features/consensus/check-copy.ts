import { sleep } from '../../call/sleep.ts';
import type { Report } from './admission.ts';
import { askEveryMs, cancelled, survey } from './enter-group.ts';
import type { ReplicaParts } from './running-replica.ts';
import { witnessFile } from './witness.ts';

/**
 * Decides whether a member may vote with a copy of its directory. Any other member may be the last one with a write that the
 * copy lacks, so it waits until the others can do without it, or until all have responded.
 *
 * @throws {FlotillaError} `FLOTILLA_CANCELLED`
 */
export async function checkCopy(parts: Omit<ReplicaParts, 'retire'>): Promise<'resume' | 'rejoin'> {
	const { network, identity, witness, log, directory, group, signal } = parts;
	const listed = [...network.members.keys()].sort();
	const own: Report = { ...identity, listed, ids: [], logEnds: witness.logEnds };
	const stopResponding = network.handle('report', () => JSON.stringify(own));
	try {
		for (let round = 0; !signal?.aborted; round++) {
			const { reports, errors } = await survey(network, own);
			const fellows = [...reports.values()].filter(
				({ founders }) => `${founders}` === `${own.founders}`,
			);
			const isOlder = fellows.some(({ logEnds }) => (logEnds?.[own.id] ?? '') > log.syncedEnd);
			if (isOlder || (!parts.areAllCopies && haveMajority(fellows, listed.length))) return 'rejoin';
			// The directories were copied together, and no majority is left to rejoin.
			if (fellows.length === listed.length - 1) return 'resume';
			if (round % 100 === 20) {
				const remedy = `Start them. If this member has not run since the copy was made, you may delete ${directory}/${witnessFile} and restart it.`;
				network.log('warn', 'the directory is a copy: this member waits for the others', {
					group,
					errors,
					remedy,
				});
			}
			await sleep(network.host.clock, askEveryMs, undefined);
		}
	} finally {
		stopResponding();
	}
	throw cancelled(network, group);
}

/** A leader proves it too: this member's list may lack those that were added later. */
function haveMajority(fellows: readonly Report[], size: number): boolean {
	const running = fellows.flatMap(({ status }) => status ?? []);
	return 2 * running.length > size || running.some(({ leader }) => leader !== undefined);
}
