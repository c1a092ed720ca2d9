import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { Report } from '../simulation/report.ts';
import type { InvestigateOptions } from './attempts.ts';
import { investigate, unshrunk } from './investigate.ts';
import { takesText } from './timeline.ts';

const failure = { kind: 'always', name: 'stock', message: '-1', atMs: 9 } as const;

/** Makes a report with faults of these ids, such as `process.crash/a#1`. */
function reportOf(ids: readonly string[], fails: boolean): Report {
	const faults = ids.map((id, atMs) => {
		return { id, fault: id.split('/')[0], atMs, text: id } as FaultRecord;
	});
	return { seed: 3, failures: fails ? [failure] : [], warnings: [], faults } as unknown as Report;
}

const many = ['network.loss', 'process.crash', 'clock.jump'].flatMap((fault) =>
	Array.from({ length: 20 }, (_, index) => `${fault}/a#${index}`),
);

/** Shrinks a run that fails if all faults in `needed` strike, and counts the runs. */
async function found(needed: readonly string[], options: InvestigateOptions = {}) {
	const asked: string[] = [];
	const finding = await investigate(
		reportOf(many, true),
		async ({ seed, only = many, entries }) => {
			asked.push(`${seed} ${only} ${entries}`);
			return reportOf(
				only,
				needed.every((id) => only.includes(id)),
			);
		},
		options,
	);
	assert.equal(new Set(asked).size, asked.length, 'no run is repeated');
	return { only: finding.only, faultsBefore: finding.faultsBefore, runs: asked.length, finding };
}

test('a bug that takes one kind of fault is shrunk in few runs', async () => {
	const { only, faultsBefore, runs } = await found(['clock.jump/a#7']);
	assert.deepEqual(only, ['clock.jump/a#7']);
	assert.equal(faultsBefore, 60);
	assert.ok(runs < 20, `${runs} runs`);
});

test('a bug that takes faults of two kinds is shrunk to them', async () => {
	const needed = ['network.loss/a#3', 'process.crash/a#11'];
	assert.deepEqual((await found(needed)).only, needed);
});

test('no more runs than it may, beside the one that describes it', async () => {
	const needed = ['network.loss/a#3', 'process.crash/a#11'];
	assert.ok((await found(needed, { attemptsMax: 5 })).runs <= 6);
	const whole = await found(needed, { attemptsMax: 0 });
	assert.deepEqual([whole.only, whole.runs], [undefined, 1]);
	const stopped = await found(needed, { shouldContinue: () => false });
	assert.deepEqual([stopped.only, stopped.runs], [undefined, 1]);
});

test('more attempts are advised only if they have run out', async () => {
	const advises = async (options: InvestigateOptions) =>
		takesText((await found(many.slice(0, 20), options)).finding).includes('--shrink-attempts');
	assert.equal(await advises({ attemptsMax: 5 }), true);
	assert.equal(await advises({ attemptsMax: 1_000 }), false, 'all of its faults are necessary');
	assert.equal(await advises({ attemptsMax: 0 }), false, 'as for a saved finding');
	assert.equal(await advises({ shouldContinue: () => false }), false);
	assert.doesNotMatch(takesText(unshrunk(reportOf(many, true), failure)), /--shrink-attempts/);
});

test('a failure that another seed shows without faults takes none', async () => {
	const asked: number[] = [];
	const finding = await investigate(reportOf(many, true), async ({ seed = 3, only = many }) => {
		asked.push(seed);
		return { ...reportOf(only, seed === 5 || only.length === many.length), seed };
	});
	assert.deepEqual([finding.seed, finding.only, finding.faults], [5, [], []]);
	assert.equal(finding.faultsBefore, 60);
	assert.deepEqual(asked, [3, 4, 5, 5]);
});

test('faults that do not bring it about when they are named are not said to', async () => {
	assert.equal((await found(['network.loss/of another time'])).only, undefined);
});

test('a start is broken only if other seeds fail alike', async () => {
	const isBroken = async (fails: (seed: number) => boolean) => {
		const run = (seed: number) => ({ ...reportOf([], fails(seed)), hasFailedToStart: fails(seed) });
		return (await investigate(run(3), async ({ seed = 3 }) => run(seed))).failsEverySeed;
	};
	assert.equal(await isBroken(() => true), true);
	assert.equal(await isBroken((seed) => seed < 5), undefined);
});

test('a failed start counts as broken until other seeds have been tried', () => {
	const report = reportOf([], true);
	assert.equal(unshrunk({ ...report, hasFailedToStart: true }, failure).failsEverySeed, true);
	assert.equal(unshrunk(report, failure).failsEverySeed, undefined);
});
