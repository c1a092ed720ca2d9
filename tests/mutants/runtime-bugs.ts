import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src/features/consensus';
const list = ['three members of Raft keep a list'];
const disks = ['the disks of a group fail'];
const harmed = ['a lost log is the only fault'];
const restored = ['a member of Raft returns with an older copy'];

/** Bugs in the runtime of Raft and Paxos. */
export const runtimeBugs: readonly Mutant[] = [
	{
		name: 'runtime: log believed after a failed sync',
		story: 'A segment that reads back whole is on the disk, so only a torn one is written again.',
		file: `${directory}/disk-log.ts`,
		changes: [
			['await log.#writeSegment(', "if (segment.rest === 'torn') await log.#writeSegment("],
		],
		simulations: disks,
	},
	{
		name: 'runtime: member back with an empty disk',
		story: 'A name and an address identify a member, whatever its directory holds.',
		file: `${directory}/admission.ts`,
		changes: [
			[
				'[...founders, ...ids].includes(own.id));',
				'!own.replaces && founders.some((id) => nameOf(id) === name) || ids.includes(own.id));\n	if (witness && !own.replaces) return Object.assign({ founders: witness.founders }, { id: witness.founders.find((id) => nameOf(id) === name) });',
			],
		],
		simulations: harmed,
	},
	{
		name: 'runtime: damaged log truncated',
		story: 'A log ends at its first bad checksum.',
		file: `${directory}/segment.ts`,
		changes: [["? 'torn' : 'damaged'", "? 'torn' : 'torn'"]],
		simulations: harmed,
	},
	{
		name: 'runtime: only the leader knows the end of a log',
		story: 'The leader notices a member that has lost entries, so followers need not.',
		file: `${directory}/group-port.ts`,
		changes: [['if (to !== identity.id) network.notify(', 'if (false) network.notify(']],
		simulations: restored,
	},
	{
		name: 'runtime: a sync vouches for later records',
		story: 'After a sync all records are durable, also those that came while it ran.',
		file: `${directory}/core-driver.ts`,
		changes: [['this.#durableCount = count;', 'this.#durableCount = this.#recordCount;']],
		simulations: [],
		schedule: [
			'../../flotilla/src/features/consensus/core-driver.test.ts',
			'an entry that arrives during a sync is acknowledged after the next one',
		],
	},
	{
		name: 'runtime: snapshot renamed without a sync',
		story: 'The sync of a directory covers its files.',
		file: `${directory}/snapshot-files.ts`,
		changes: [['await this.#with(name, (file) => file.sync());', '']],
		simulations: disks,
	},
	{
		name: 'runtime: old snapshot removed too early',
		story: 'The new snapshot is durable, so the old one may go before the log names the new one.',
		file: `${directory}/running-replica.ts`,
		changes: [
			[
				'this.#driver.afterSync(() => this.#snapshots.keepOnly(snapshot));',
				'this.#snapshots.keepOnly(snapshot);',
			],
		],
		simulations: disks,
	},
	{
		name: 'runtime: read before the entry is applied',
		story: 'A member has decided the index of a read, so its state has it.',
		file: `${directory}/running-replica.ts`,
		changes: [
			['resolveReads(this.#applier.position.index', 'resolveReads(this.#seen.decided.index'],
		],
		simulations: list,
	},
];
