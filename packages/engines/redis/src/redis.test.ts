import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redis } from './redis.ts';

test('a wrong URL is rejected without showing it', () => {
	for (const url of ['', 'localhost:6379', 'postgres://:secret@host', 'redis://:secret@host:x']) {
		assert.throws(() => redis({ url }), {
			code: 'FLOTILLA_CONFIGURATION',
			message: /^(?!.*secret)/,
		});
	}
});

test('a server that is unavailable fails a request with the reason', async (t) => {
	const rates = redis({ url: 'redis://127.0.0.1:1' }).openRates();
	t.after(() => rates.close());
	await assert.rejects(rates.maintain(), { code: 'ECONNREFUSED' });
});
