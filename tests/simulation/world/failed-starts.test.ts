import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { edited } from '../edited.ts';
import { quiet } from '../quiet.ts';

const app = import.meta.resolve('../platform/tallies/app.ts');

test('a migration that fails does not hide why another service has not started', async () => {
	const replacements = edited(app, [
		['({ tx }) => ({', "({ tx }) => ({ ...JSON.parse('broken'),"],
		['create table overtaken', 'create tabel overtaken'],
	]);
	const { failures } = await simulate(app, { ...quiet, replacements }, async () => {});
	assert.match(failures[0]?.message ?? '', /mirror-1 \(.*tabel.*\) did not start/s);
	assert.match(failures[0]?.message ?? '', /tallies-1 \(.*broken.*\) did not start/s);
});
