import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import { type Identity, nameOf, readIdentity } from '../consensus/identity.ts';
import { MemberNetwork } from '../consensus/member-network.ts';
import { Witness } from '../consensus/witness.ts';
import { Group } from './group.ts';
import { sqliteFilesOf } from './member.ts';
import type { MemberOptions } from './options.ts';

/**
 * Brings the SQLite files of a stopped group up to date: only a majority knows which entries of the logs count. It runs all members
 * in this process, without services, on private ports of the loopback interface.
 *
 * @param directories `replicated` in the data directory of each member. The caller keeps other processes out.
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: they are not all members of one group. After an abort, the signal's reason.
 */
export async function catchUpMembers(
	directories: readonly string[],
	{ host, signal }: { readonly host: Host; readonly signal: AbortSignal },
): Promise<void> {
	const identities = await identitiesIn(host, directories);
	const members = await freeAddresses(
		host,
		[...identities.values()].map(({ id }) => nameOf(id)),
	);
	const access = {
		host,
		members,
		token: hex(host.crypto.randomBytes(16)),
		telemetry: { log: () => {} },
	};
	const witnesses = await Promise.all(
		directories.map((one) => Witness.open({ host, directory: `${one}/log` })),
	);
	const areAllCopies = witnesses.every((witness) => 'isCopy' in witness && witness.isCopy);
	const failure = new AbortController();
	const stop = AbortSignal.any([signal, failure.signal]);
	await using opened = new AsyncDisposableStack();
	// All listen first, or a connection could take one of the ports.
	const joins: (() => Promise<void>)[] = [];
	for (const [directory, { id, protocol }] of identities) {
		const options = { member: nameOf(id), members, protocol } as MemberOptions;
		const network = await MemberNetwork.open({ ...access, ...options });
		const group = new Group(network, (name) => sqliteFilesOf(host).openFile(name, { directory }));
		opened.defer(() => group.close());
		for (const name of (await host.disk.list(directory)) ?? []) {
			if (name.endsWith('.sqlite')) await group.stores.open(name.replace('.sqlite', ''));
		}
		joins.push(() => group.join(`${directory}/log`, { ...options, signal: stop, areAllCopies }));
	}
	await Promise.all(joins.map((join) => join().catch((error) => failure.abort(error))));
	stop.throwIfAborted();
}

async function identitiesIn(host: Host, directories: readonly string[]) {
	const identities = new Map<string, Identity>();
	for (const directory of directories) {
		const identity = await readIdentity({ host, directory: `${directory}/log` });
		if (!identity?.founders.length)
			reject(`No member of a group has run in ${directory}. Start the group once.`);
		const { founders } = identity;
		if (founders.length !== directories.length) {
			reject(
				`A stopped group needs the directories of all ${founders.length} members, because ${directory} may lack acknowledged writes.`,
			);
		}
		if (identities.values().some((other) => `${other.founders}` !== `${founders}`)) {
			reject(`${directory} and ${directories[0]} belong to different groups.`);
		}
		identities.set(directory, identity);
	}
	return identities;
}

async function freeAddresses({ network }: Host, names: readonly string[]) {
	const host = '127.0.0.1';
	const open = await Promise.all(names.map(() => network.listen({ host, port: 0 }, () => {})));
	await Promise.all(open.map((listener) => listener.close()));
	return Object.fromEntries(names.map((name, at) => [name, `${host}:${open[at]?.address.port}`]));
}

function reject(message: string): never {
	throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}
