import type { Mutant } from './mutant.ts';

const src = 'packages/flotilla/src';
const paused = 'a paused holder has a successor';
const ordered = 'waiters keep their order while clocks jump';
const leaders = 'each token has one leader';

/** Bugs of locks and elections. */
export const lockBugs: readonly Mutant[] = [
	{
		name: 'fence not asked',
		story: 'The holder has not released its lock, so it must still have it.',
		file: `${src}/features/locks/fence.ts`,
		changes: [['await session.query(this.#selectHolder(claimant.claim))', '{ rows: [held] }']],
		simulations: [paused],
	},
	{
		name: 'token not raised when taken over',
		story: 'A token belongs to the lock, so it rises only when a claim finds the lock free.',
		file: `${src}/features/locks/sql-locks.ts`,
		changes: [['token: Number(token),', 'token: Number(queue[0]?.token),']],
		simulations: [leaders],
	},
	{
		name: 'waiting measured on the wall clock',
		story: 'Both times come from the same machine, so any of its clocks will do.',
		file: `${src}/features/locks/sql-locks.ts`,
		changes: [
			['(row.name)), this.#clock)', '(row.name)), { monotonicMs: () => this.#clock.wallMs() })'],
		],
		simulations: [ordered],
	},
	{
		name: "release of somebody else's grant",
		story: 'Only the holder releases a lock, so a release deletes the first claim of the queue.',
		file: `${src}/features/locks/sql-locks.ts`,
		changes: [
			[
				'[releaseOf(grant)]',
				'(await readQueue(this.#database, claim.name)).slice(0, 1).map((row) => releaseOf({ name: String(row.name), holder: String(row.holder) }))',
			],
			['release: () => {', 'release: async () => {'],
		],
		simulations: [ordered],
	},
	{
		name: 'leader continues after its signal',
		story: 'A leader looks at its signal before each step, so nothing else needs to stop it.',
		file: `${src}/features/locks/election.ts`,
		changes: [['term.cancellation.cancel(signal.reason)', '{}']],
		simulations: [leaders],
	},
];
