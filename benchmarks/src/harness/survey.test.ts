import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Cost, meansOf } from './cost.ts';
import { OURS, type Part, runSurvey, type SurveyRow, withRows } from './survey.ts';
import { surveyText } from './survey-tables.ts';

const costs =
	(ours: Cost, ...peers: readonly Cost[]) =>
	async () =>
		new Map([[OURS, ours], ...peers.map((cost, index) => [`peer ${index}`, cost] as const)]);
const fail = (message: string) => () => Promise.reject(new Error(message));

test('a survey judges its rows against the best peer, and keeps them when others fail', async () => {
	const list: SurveyRow = { name: 'list', atLeast: 1, aim: 2 };
	const idle: SurveyRow = { name: 'idle', limits: [{ figure: 'statements', atMost: 12, aim: 5 }] };
	const [wrong, unwanted] = [{ name: 'wrong' }, { name: 'unwanted' }];
	const parts: Part[] = [
		{
			name: 'first',
			rows: [wrong, list, unwanted],
			measure: async ({ record }) => {
				await record(wrong, fail('a wrong response'));
				await record(list, costs({ cpuMs: 2 }, { cpuMs: 9 }, { cpuMs: 3 }));
				await record(unwanted, fail('it has run'));
				throw new Error('a late failure');
			},
		},
		{ name: 'absent', rows: [idle], missing: () => 'not installed', measure: fail('it has run') },
		{
			name: 'last',
			rows: [idle],
			measure: ({ record }) => record(idle, costs({ statements: 13 })),
		},
	];
	const survey = withRows((name) => name !== 'unwanted', {
		name: 'all',
		about: [],
		packages: [],
		parts,
	});
	const result = await runSurvey(survey, { effort: 1, isAlone: false, onFailure: () => {} });
	assert.deepEqual(result.failures, ['all: wrong: a wrong response', 'all: first: a late failure']);
	const lines = surveyText(result).split('\n');
	for (const line of [
		'- absent: not installed',
		'- all: wrong: a wrong response',
		'| list: CPU ms | 1.5x | 1x | met | 2x | not reached |',
		'| idle: statements | 13 | 12 | missed | 5 | not reached |',
	]) {
		assert.ok(lines.includes(line), `${line} is not in\n${lines.join('\n')}`);
	}
});

test('subjects take turns in changing order, and each gets the mean of its rounds', async () => {
	const order: string[] = [];
	const means = await meansOf([{ subject: 'a' }, { subject: 'b' }], 3, async ({ subject }) => ({
		cpuMs: 3 * order.push(subject),
	}));
	assert.equal(order.join(''), 'abbaab');
	assert.deepEqual(Object.fromEntries(means), { a: { cpuMs: 10 }, b: { cpuMs: 11 } });
});
