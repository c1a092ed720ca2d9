import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src/features/sagas';
const update = 'the checkout is updated and rolled back while orders are in flight';
const cruises = 'a cruise hears every signal, and keeps only the berths of finished legs';

/** Bugs in the versions, signals, children and runs of sagas. */
export const sagaBugs: readonly Mutant[] = [
	{
		name: 'patch for sagas that have passed it',
		story: 'This version has the patch, so its sagas have it too.',
		file: `${directory}/model/replay.ts`,
		changes: [['isEnabled && this.hasCaughtUp', 'isEnabled']],
		simulations: [update],
	},
	{
		name: 'patch without a marker',
		story: 'The steps in the journal show which path a saga has taken.',
		file: `${directory}/model/replay.ts`,
		changes: [['if (isNew) this.#journal.note(', 'if (false) this.#journal.note(']],
		simulations: [update],
	},
	{
		name: 'start forgets the early signals',
		story: 'A saga begins with an empty history.',
		file: `${directory}/store/insert.ts`,
		changes: [
			[
				'	const row = rowOf(saga);',
				'	const row = rowOf(saga);\n	await t.run`delete from flotilla_saga_signals where saga = $' +
					'{row.id}`;',
			],
		],
		simulations: [cruises],
	},
	{
		name: 'new journal without the queued signals',
		story: 'Signals belong to the run that they were sent to.',
		file: `${directory}/store/rows.ts`,
		changes: [[" and name like 'flotilla:%'", '']],
		simulations: [cruises],
	},
	{
		name: 'completed child is not compensated',
		story: 'A saga that has ended is final.',
		file: `${directory}/store/interventions.ts`,
		changes: [["and outcome in ('', ", "and state <> 'ended' and outcome in ('', "]],
		simulations: [cruises],
	},
	{
		name: 'saga keeps its place when its failure is not recorded',
		story: 'The database still names this instance as the owner, so the saga still runs here.',
		file: `${directory}/runner/run.ts`,
		changes: [
			[
				'await sleep(host.clock, databaseLimits.pollIntervalMs, undefined);',
				'await new Promise(() => {});',
			],
		],
		simulations: ['a trip survives an outage of its database after every write to its journal'],
	},
];
