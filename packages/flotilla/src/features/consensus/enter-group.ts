import { sleep } from '../../call/sleep.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { parseBody } from '../../transport/frame.ts';
import { admit, type Replacement, type Report } from './admission.ts';
import { DiskLog } from './disk-log.ts';
import { type Identity, writeIdentity } from './identity.ts';
import type { MemberNetwork } from './member-network.ts';
import type { ReplicaOptions } from './replica.ts';

const askEveryMs = 100;

/** Asks the other members until this one may enter, then gives it an empty log. Throws like `admit`. */
export async function enterGroup(
	network: MemberNetwork,
	{
		identity,
		directory,
		signal,
	}: Pick<ReplicaOptions, 'directory' | 'signal'> & { identity: Identity },
): Promise<Identity> {
	const { host, member } = network;
	const { group } = identity;
	const own = { ...identity, listed: [...network.members.keys()].sort(), ids: [] };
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
				await DiskLog.create({ host, directory });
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
	const message = `The member ${member} stopped before it had entered the group ${group}.`;
	throw new FlotillaError('FLOTILLA_CANCELLED', message, { effect: 'none' });
}

async function survey(network: MemberNetwork, { listed }: Report) {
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
	const body = JSON.stringify({ remove: replaces, add: id } satisfies Replacement);
	const fellows = [...reports.values()].filter((other) => `${other.founders}` === `${founders}`);
	for (const to of new Set(fellows.flatMap(({ ids }) => ids))) {
		if (to !== replaces) network.notify(to, 'replace', body);
	}
}
