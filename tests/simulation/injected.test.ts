import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Desk } from './injected/service.ts';
import { namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';

const app = import.meta.resolve('./injected/app.ts');

test('a check in the `then` of an injected repository counts for a race', async () => {
	const report = await simulate(app, { ...quiet, warnings: true }, async (world) => {
		const desk = world.client(Desk);
		await Promise.all(['ada', 'bob', 'eve'].map((agent) => desk.try.claim({ id: 'first', agent })));
	});
	assert.deepEqual(namesOf(report), ['suspected race in desk@1/claim']);
});
