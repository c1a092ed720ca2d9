import { sleep } from '../../call/sleep.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { parseBody } from '../../transport/frame.ts';
import { admit, type Replacement, type Report } from './admission.ts';
import { DiskLog } from './disk-log.ts';
import { type Identity, nameOf, writeIdentity } from './identity.ts';
import type { MemberNetwork } from './member-network.ts';
import type { ReplicaOptions } from './replica.ts';
import { seedRecord } from './seed.ts';
import { witnessFile } from './witness.ts';

export const askEveryMs = 100;

interface Entering extends Pick<ReplicaOptions, 'directory' | 'signal'> {
	readonly identity: Identity;
	readonly state?: ReplicaOptions['state'];
}

/** Asks the other members until this one may enter, then gives it a new log. Throws like `admit`. */
export async function enterGroup(
	network: MemberNetwork,
	{ identity, directory, signal, state }: Entering,
): Promise<Identity> {
	const { host } = network;
	const { group, seed } = identity;
	const own = { ...identity, listed: [...network.members.keys()].sort(), ids: [] };
	if (identity.replaces !== undefined) await rejectIfRunning(network, directory);
	let stopResponding: (() => void) | undefined;
	try {
		for (let round = 0; !signal?.aborted; round++) {
			const { reports, errors } = await survey(network, own);
			const verdict = admit(own, reports);
			if (round === 0) {
				// Others must learn only an id that survives a crash.
				await host.disk.makeDirectory(directory);
				await writeIdentity({ host, directory }, identity);
				stopResponding = network.handle('report', () => JSON.stringify(own));
			}
			if ('founders' in verdict) {
				const entered = { ...identity, ...verdict, replaces: undefined };
				if (identity.replaces !== undefined) {
					await state?.clear?.();
					await host.disk.remove(`${directory}/${witnessFile}`);
				}
				await DiskLog.create({ host, directory }, seed ? [seedRecord(seed, entered)] : []);
				await writeIdentity({ host, directory }, entered);
				return entered;
			}
			if (round % 100 === 20) {
				network.log('warn', `this member waits for ${verdict.waitsFor}`, { group, errors });
			}
			askForReplacement(network, own, reports);
			await sleep(host.clock, askEveryMs, undefined);
		}
	} finally {
		stopResponding?.();
	}
	throw cancelled(network, group);
}

export function cancelled({ member }: MemberNetwork, group: string): FlotillaError {
	const message = `The member ${member} stopped before it had entered the group ${group}.`;
	return new FlotillaError('FLOTILLA_CANCELLED', message, { effect: 'none' });
}

/** A copy on another machine must not have its original removed. This process does not respond yet. */
async function rejectIfRunning(network: MemberNetwork, directory: string): Promise<void> {
	const { member } = network;
	const report = await network.request(member, 'report', '').catch(() => undefined);
	if (report === undefined) return;
	const message = `Another process runs as ${member} at ${network.addressOf(member)}, so ${directory} cannot take its place. The group is unchanged. Stop one of the two.`;
	throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}

export async function survey(
	network: MemberNetwork,
	{ listed }: Report,
): Promise<{ readonly reports: ReadonlyMap<string, Report>; readonly errors: readonly string[] }> {
	const reports = new Map<string, Report>();
	const errors: string[] = [];
	const ask = async (name: string): Promise<void> => {
		try {
			reports.set(name, parseBody(await network.request(name, 'report', '')) as Report);
		} catch (error) {
			errors.push(errorText(error));
		}
	};
	await Promise.all(listed.filter((name) => name !== network.member).map(ask));
	return { reports, errors };
}

/** Contacts all members that the others know, since the leader may be missing from the list. */
function askForReplacement(
	network: MemberNetwork,
	{ id, replaces, founders }: Identity,
	reports: ReadonlyMap<string, Report>,
): void {
	if (replaces === undefined) return;
	const fellows = [...reports.values()].filter((other) => `${other.founders}` === `${founders}`);
	const known = [...new Set(fellows.flatMap(({ ids }) => ids))];
	const others = known.filter((other) => nameOf(other) !== network.member);
	// This member may have had further ids since its directory was copied.
	const former = known.filter((other) => other !== id && !others.includes(other));
	for (const remove of new Set([replaces, ...former])) {
		const body = JSON.stringify({ remove, add: id } satisfies Replacement);
		for (const to of others) network.notify(to, 'replace', body);
	}
}
