import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src/features';
const simulations = ['nothing later is lost when a database goes back in time'];

/** Bugs that show only when a database has lost commits. */
export const rewindBugs: readonly Mutant[] = [
	{
		name: 'rewind: any server is the same one',
		story: 'A log only grows, so a process continues where it was after it has reconnected.',
		file: 'packages/flotilla/src/database/server/server-continuity.ts',
		changes: [['if (former.id === id) return former;', 'if (this.breaks === 0) return former;']],
		simulations,
	},
	{
		name: 'rewind: reader saves a lost position',
		story: 'Its claim is still stored, so a reader may save its cursor before it starts again.',
		file: `${directory}/events/runner/reader-cursor.ts`,
		changes: [['continuity?.breaks !== this.#breaks', 'continuity?.breaks === -1 && this.#breaks']],
		simulations,
	},
	{
		name: 'rewind: position without its epoch',
		story: 'A cursor that is not beyond the end of its log is valid.',
		file: `${directory}/events/model/epochs.ts`,
		changes: [
			["if (areDifferent(epoch, markAt(extent, position).epoch)) return 'lost';", 'void epoch;'],
		],
		simulations,
	},
	{
		name: 'rewind: saga continues from memory',
		story: 'The saga still has this owner and this epoch, so its journal is the one in memory.',
		file: `${directory}/sagas/runner/run.ts`,
		changes: [
			['saga.breaks = this.#parts.unit.database.continuity?.breaks;', ''],
			['this.abort(saga.id);', 'void saga;'],
		],
		simulations,
	},
	{
		name: 'rewind: outcome of a job outlives its effect',
		story: 'The call of the job has returned, so the job can be deleted when the database is back.',
		file: `${directory}/jobs/runner/dispatcher.ts`,
		changes: [
			['this.#claimed.forget();', ''],
			['database.continuity?.breaks !== breaks', 'breaks === -1'],
		],
		simulations,
	},
	{
		name: 'rewind: revived job waits for a second survey',
		story: 'A job that this instance has claimed and does not know may be about to be offered.',
		file: `${directory}/jobs/runner/claimed-jobs.ts`,
		changes: [['isAfterBreak || this.#strays.has(id)', 'this.#strays.has(id)']],
		simulations: ['a busy instance repeats at once a job whose end its database has lost'],
	},
];
