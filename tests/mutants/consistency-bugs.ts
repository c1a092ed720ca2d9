import type { Mutant } from './mutant.ts';

const oneGroup = 'each level keeps its promise';
const twoGroups = 'sessions span two replicated groups';
const converge = 'CRDTs converge';
const apart = 'CRDTs take writes on both sides of a partition';
const outlast = 'CRDTs outlast their only process';

/** The bugs of consistency levels and CRDTs. */
export const consistencyBugs: readonly Mutant[] = [
	{
		name: 'number seen lost between two services',
		story:
			'A call gets a copy of the session, like of everything else, so the caller never learns what it has seen.',
		file: 'packages/flotilla/src/call/call-pipeline.ts',
		changes: [
			[
				'options?.seen : parent.seen,',
				"options?.seen : parent.seen && (parent.seen.constructor as typeof import('../context/consistency.ts').Seen).parse(parent.seen.text),",
			],
		],
		simulations: [oneGroup],
	},
	{
		name: "causal read on another database's number",
		story: 'A session has one position, so the first one is right for every database.',
		file: 'packages/flotilla/src/context/consistency.ts',
		changes: [
			['this.#positions?.get(database) ?? 0', 'this.#positions?.values().next().value ?? 0'],
		],
		simulations: [twoGroups],
	},
	{
		name: 'strong read from the own copy',
		story: 'A copy that has all that the session has seen is new enough for any level.',
		file: 'packages/flotilla/src/work/replica-reads.ts',
		changes: [
			["consistency === 'strong' || atLeast", 'atLeast'],
			['[consistency].record', '.causal.record'],
		],
		simulations: [oneGroup],
	},
	{
		name: 'counters merged by adding',
		story: 'Each instance adds the counts of the others to its own share.',
		file: 'packages/protocols/src/crdt/data-types.ts',
		changes: [['Number(replica.under(own).at(-1)?.json ?? 0) + amount', 'this.get() + amount']],
		simulations: [converge],
	},
	{
		name: 'removal forgotten by a set',
		story: 'The merge of two sets is their union.',
		file: 'packages/protocols/src/crdt/dot-store.ts',
		changes: [
			[
				'!includes(b.known, dot)),',
				'!includes(b.known, dot) || (b.entries.length > 0 && b.entries.every((one) => compareDots(one.dot, dot)))),',
			],
			[
				'b.entries.filter(({ dot }) => !includes(a.known, dot))',
				'b.entries.filter(({ dot }) => a.entries.every((own) => compareDots(own.dot, dot)))',
			],
		],
		simulations: [apart],
	},
	{
		name: 'CRDT write acknowledged without a sync',
		story: 'Other instances have a copy, so the file needs no sync.',
		file: 'packages/flotilla/src/features/crdt/journal.ts',
		changes: [['await this.#file.sync();', '']],
		simulations: [outlast],
	},
];
