import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src/features/replication';
const simulations = ['every member reads every acknowledged write'];

/** Bugs between the log and SQLite. */
export const replicationBugs: readonly Mutant[] = [
	{
		name: 'COMMIT before the majority',
		story: 'It is the turn of this member, so its entry will count.',
		file: `${directory}/proposer.ts`,
		changes: [
			[
				'return this.#counted(await this.#propose(id, entry));',
				`this.#store.file.writer.exec('commit');
				const apply = this.#store.apply.bind(this.#store);
				const without = (one: import('./store.ts').Numbered) => one.changes.id === id ? { ...one, changes: { ...one.changes, id: '', steps: [] } } : one;
				this.#store.apply = (entries) => apply(entries.map(without));
				await this.#propose(id, entry).catch(() => {});
				return true;`,
			],
		],
		simulations,
	},
	{
		name: 'base of a database ignored',
		story: 'The leader grants one turn at a time, so every entry was made on the one before.',
		file: `${directory}/store.ts`,
		changes: [[' || entry.changes.base !== index', '']],
		simulations,
	},
	{
		name: 'snapshot without its entry number',
		story: 'The number of the last entry belongs to the member, not to the data.',
		file: `${directory}/store.ts`,
		changes: [
			[
				'for await (const sql of statements) this.#writer.exec(sql);',
				`for await (const sql of statements) this.#writer.exec(sql);
				this.#writer.exec('update flotilla_applied set entry = ' + this.#index);`,
			],
		],
		simulations,
	},
	{
		name: 'entry of another member taken for the own one',
		story: 'The database has changed after the proposal, so the proposal was decided.',
		file: `${directory}/proposer.ts`,
		changes: [['return following.id === id;', 'return true;']],
		simulations,
	},
	{
		name: 'a line for each member',
		story:
			'The leader grants turns in the order of arrival, so waiting transactions need no other order.',
		file: 'packages/flotilla/src/database/sqlite/group-commit.ts',
		changes: [['shared: options.agreement?.line,', 'shared: undefined,']],
		simulations: ['callers of atomic and other writers take turns on three members'],
	},
	{
		name: 'strong read without the majority',
		story: 'Every member applies every entry, so every copy is current.',
		file: `${directory}/replicated-database.ts`,
		changes: [['this.#group.current()', 'Promise.resolve()']],
		simulations,
	},
];
