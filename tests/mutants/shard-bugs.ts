import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src/features/shards';
const simulations = ['tenants move while their customers bank'];

/** Bugs that show when a tenant moves between shards. */
export const shardBugs: readonly Mutant[] = [
	{
		name: 'shards: transaction does not pass the gate',
		story: 'The triggers on the tables already reject the writes of a tenant that has left.',
		file: `${directory}/runner/fence.ts`,
		changes: [['passGate(session, gateOf(tenant), this.#database.dialect);', '']],
		simulations,
	},
	{
		name: 'shards: read does not check the gate',
		story: 'The call has been admitted, and a read changes nothing.',
		file: `${directory}/runner/fence.ts`,
		changes: [["if (passed.value?.state !== 'open') throw this.#changed(tenant);", '']],
		simulations,
	},
	{
		name: 'shards: idempotency records stay behind',
		story: "A tenant's data is in the tables of its service.",
		file: `${directory}/move/move.ts`,
		changes: [['await copyRecords(passage, from);', '']],
		simulations,
	},
	{
		name: 'shards: waiting events stay behind',
		story: 'The old shard goes on delivering its log, so no event is lost.',
		file: `${directory}/move/move.ts`,
		changes: [['await copyWaitingEvents(passage, tenant, from.dialect);', '']],
		simulations,
	},
	{
		name: 'shards: abort forgets the packed work',
		story: 'Nothing has arrived, so an abort only opens the gate again.',
		file: `${directory}/move/move.ts`,
		changes: [
			[
				'{ source: session, target: session, copied: () => {} },\n\t\t\tthis.#move,',
				'{ source: session, target: session, copied: () => {} },\n\t\t\t{ ...this.#move, version: -1 },',
			],
		],
		simulations,
	},
];
