import { type LogProtocol, paxos, raft } from '@flotilla/protocols';
import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { checkCopy } from './check-copy.ts';
import { type Damage, DiskLog } from './disk-log.ts';
import { enterGroup } from './enter-group.ts';
import { type Identity, readIdentity, writeIdentity } from './identity.ts';
import { consensusLimits } from './limits.ts';
import type { MemberNetwork } from './member-network.ts';
import type { Replica, ReplicaOptions } from './replica.ts';
import { type ReplicaParts, RunningReplica } from './running-replica.ts';
import { readSeed } from './seed.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { Witness } from './witness.ts';

type Start = Omit<ReplicaParts, 'core' | 'log' | 'witness' | 'identity' | 'retire'> & {
	readonly formats: LogProtocol<unknown, unknown>;
};

/** A fault between the disk and the process passes, and must not cost the group a voter. */
const readAttempts = 3;

/**
 * Starts one member of a replicated log. The first start waits for all members. A member with a damaged
 * or copied log may have forgotten votes, so it waits until the others have replaced it by a learner with a new id.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_DATA_MISMATCH`, `FLOTILLA_DATA_NEWER`,
 *   `FLOTILLA_CANCELLED`, or an error of the disk.
 */
export async function startReplica(
	network: MemberNetwork,
	options: ReplicaOptions,
): Promise<Replica> {
	const { group, protocol = 'raft', state } = options;
	const formats = [raft, paxos].find(({ name }) => name === protocol);
	if (formats === undefined) {
		const message = `The protocol of ${group} must be 'raft' or 'paxos', not '${protocol}'.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	let start: Start = { ...options, network, formats, stateIndex: await state.appliedIndex() };
	let identity = await identify(start);
	for (let attempt = 1; ; attempt++) {
		if (identity.founders.length === 0 || identity.replaces !== undefined) {
			identity = await enterGroup(network, { ...options, identity });
			start = { ...start, stateIndex: await state.appliedIndex() };
		}
		const found = await recover(start, identity);
		if ('damage' in found) {
			if (attempt % readAttempts === 0) identity = successorOf({ network, identity }, found.damage);
			continue;
		}
		const parts = { ...start, ...found, identity };
		if (!found.witness.isCopy || (await checkCopy(parts)) === 'resume') return resume(parts);
		identity = successorOf(parts, `${options.directory} is a copy, which may lack writes`);
		attempt = 0;
	}
}

async function resume(parts: Omit<ReplicaParts, 'retire'>): Promise<Replica> {
	const place = { host: parts.network.host, directory: parts.directory };
	await parts.witness.save();
	return new RunningReplica({
		...parts,
		retire: (reason) => writeIdentity(place, successorOf(parts, reason)),
	});
}

/** Logs why the member gives its log up, and returns the identity with which it rejoins. */
function successorOf(
	{ network, identity }: Pick<ReplicaParts, 'network' | 'identity'>,
	error: string,
): Identity {
	const message =
		'the log is damaged or outdated: this member votes for nothing until it has a new copy';
	network.log('error', message, { group: identity.group, error });
	return { ...identity, id: drawId(network), replaces: identity.id, seed: undefined };
}

async function identify({
	network,
	directory,
	group,
	formats,
	stateIndex,
}: Start): Promise<Identity> {
	const { host, members } = network;
	const fresh = { group, protocol: formats.name, id: drawId(network), founders: [] };
	const place = { host, directory };
	const identity = (await readIdentity(place, fresh)) ?? { ...fresh, seed: await readSeed(place) };
	const size = identity.founders.length;
	if (size === 0 && stateIndex > 0) {
		const message = `The data of ${group} has entry ${stateIndex} of a log that is missing from ${directory}.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	}
	if (size > 0 && size !== members.size) {
		const message = `The group ${group} has ${size} members, but the list has ${members.size}.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	return identity;
}

function drawId(network: MemberNetwork): string {
	const { member, host } = network;
	return `${member}~${hex(host.crypto.randomBytes(6))}@${network.addressOf(member)}`;
}

async function recover(
	{ network: { host }, directory, formats, tuning, stateIndex }: Start,
	{ id, founders }: Identity,
): Promise<Pick<ReplicaParts, 'core' | 'log' | 'witness'> | Damage> {
	const witness = await Witness.open({ host, directory });
	if ('damage' in witness) return witness;
	const opened = await DiskLog.open({ host, directory });
	if ('damage' in opened) return opened;
	const core = formats.create({
		self: id,
		founders,
		records: opened.records.map((record) => formats.records.decode(record)),
		nowMs: host.clock.monotonicMs(),
		random: () => host.random.next(),
		tuning: { undecidedBytes: consensusLimits.undecidedBytes, ...tuning },
	});
	const { snapshot } = core.inspect();
	const isNeeded = snapshot !== undefined && snapshot.position.index > stateIndex;
	if (isNeeded && !(await new SnapshotFiles({ host, directory }).isIntact(snapshot))) {
		return { damage: `${directory}/snapshot-${snapshot.digest} is damaged or missing` };
	}
	return { core, log: opened.log, witness };
}
