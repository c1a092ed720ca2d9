import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejectMisspeltHooks } from './feature-hooks.ts';

test('a misspelt hook is rejected, and other members are not', () => {
	const check = (instance: object) => rejectMisspeltHooks('audit', instance);
	assert.throws(() => check({ enviromentOf() {} }), /'enviromentOf'.*Did you mean 'environmentOf'/);
	check({ flush() {}, read() {}, handler: 1 });
});
