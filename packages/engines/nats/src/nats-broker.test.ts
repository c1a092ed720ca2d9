import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFlotillaError } from 'flotilla';
import { nats } from './nats-broker.ts';

test('missing servers and credentials in an address are rejected, and the error quotes no password', () => {
	for (const servers of [undefined as never, '', [], 'nats://ada:secret@127.0.0.1']) {
		assert.throws(
			() => nats({ servers }),
			(error) =>
				isFlotillaError(error, 'FLOTILLA_CONFIGURATION') && !error.message.includes('secret'),
		);
	}
});
