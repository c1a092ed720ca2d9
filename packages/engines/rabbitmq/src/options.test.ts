import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFlotillaError } from 'flotilla';
import { checkOptions } from './options.ts';

const url = 'amqp://ada:secret@127.0.0.1';

test('invalid options are rejected, and the error quotes no password', () => {
	for (const options of [
		{},
		{ url: [] },
		{ url: 'http://ada:secret@127.0.0.1' },
		{ url, tls: {} },
		{ url, prefetch: 0 },
		{ url, exchanges: 'shop' },
		{ url, queue: {} },
		{ url, queues: { a: { binding: {} } } },
		{ url, queues: { a: { bindings: { shop: '#' } } } },
	]) {
		assert.throws(
			() => checkOptions(options as never),
			(error) =>
				isFlotillaError(error, 'FLOTILLA_CONFIGURATION') && !error.message.includes('secret'),
		);
	}
});
