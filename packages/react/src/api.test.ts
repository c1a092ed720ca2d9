import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import { createApi } from './api.ts';

const Tasks = contract('tasks', { version: 1 });
const baseUrl = 'http://localhost';

test('options of the client that name an organization are part of each key', () => {
	const viewer = { user: 'ada', organization: null };
	const keyIn = (organization: string) => createApi(Tasks, { baseUrl, viewer, organization }).$key;
	assert.notDeepEqual(keyIn('one'), keyIn('two'));
});

test('an incomplete viewer is rejected', () => {
	for (const viewer of [undefined, { user: 'ada' }, { user: '', organization: null }])
		assert.throws(() => createApi(Tasks, { baseUrl, viewer: viewer as never }), /must be an id/);
});
