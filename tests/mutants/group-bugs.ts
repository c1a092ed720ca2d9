import type { Mutant } from './mutant.ts';

const server = 'packages/flotilla/src/database/server/group';
const events = 'packages/flotilla/src/features/events';
const tallies = ['bursts are counted once and mirrored in order'];
const seats = ['the last seat is sold once'];

/** Bugs in group commit on a database server, and in the delivery that instances share. */
export const groupBugs: readonly Mutant[] = [
	{
		name: 'group: no return to the savepoint',
		story: 'Releasing a savepoint discards what came after it.',
		file: `${server}/transaction-group.ts`,
		changes: [['		connection.rollBackToSavepoint();\n', '']],
		simulations: tallies,
	},
	{
		name: 'group: rows of an undone member are written',
		story: 'A function that was rolled back has not got as far as its events and its record.',
		file: 'packages/flotilla/src/database/server/deferred-rows.ts',
		changes: [['this.#entries.length = entries;', '']],
		simulations: tallies,
	},
	{
		name: 'group: only the culprit runs again',
		story: 'A failed statement concerns only its own function.',
		file: `${server}/group-verdicts.ts`,
		changes: [
			["culprit !== member.index) return 'again';", 'culprit !== member.index) return outcome;'],
		],
		simulations: tallies,
	},
	{
		name: 'group: a prediction is never checked',
		story: 'A write that has always changed one row will do so again.',
		file: `${server}/transaction-group.ts`,
		changes: [['return result.changes === changes;', 'return true;']],
		simulations: seats,
	},
	{
		name: 'group: the commit overtakes the check of a prediction',
		story: 'The server rolls back if a statement fails, so the commit can go with the last write.',
		file: `${server}/transaction-group.ts`,
		changes: [['if (this.#hasPredicted) await connection.settled();', '']],
		simulations: seats,
	},
	{
		name: 'shares: the cursor follows the fastest share',
		story: 'All instances read the same log, so they are equally far.',
		file: `${events}/store/shares.ts`,
		changes: [
			['case when count(*) = ', 'case when 0 < '],
			['min(position) end', 'max(position) end'],
		],
		simulations: tallies,
	},
	{
		name: 'shares: a crashed instance keeps its share',
		story: 'An instance that leaves deletes its lease.',
		file: 'packages/flotilla/src/work/workers.ts',
		changes: [
			[
				'await this.#membership.watch(others)',
				'isStanding ? (others as never) : await this.#membership.watch(others)',
			],
		],
		simulations: tallies,
	},
	{
		name: 'shares: a poll skips to the end of the log',
		story: 'A notification has announced each event of the share.',
		file: `${events}/runner/reader-queue.ts`,
		changes: [['shareHead <= read && ', '']],
		simulations: tallies,
	},
	{
		name: 'shares: a poll skips the events before the previous poll',
		story: 'The previous poll has made the queue read them.',
		file: `${events}/store/delivery-poll.ts`,
		changes: [['limit 1), ', 'limit 1), 0 * ']],
		simulations: ['a backlog that exceeds the memory reaches a subscriber that was down'],
	},
	{
		name: 'shares: a new share starts at the end of the log',
		story: 'The former holders of its keys finish what they have begun.',
		file: `${events}/store/backfill.ts`,
		changes: [
			['position: start,', 'position: (claim?.count ?? 1) > 1 ? Number(rows[0]?.head) : start,'],
		],
		simulations: tallies,
	},
];
