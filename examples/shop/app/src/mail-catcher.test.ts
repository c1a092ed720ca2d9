import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { openMailCatcher } from './mail-catcher.ts';

test('half a mail does not end the shop, and markup in a mail stays text', async () => {
	await using catcher = await openMailCatcher();
	const socket = connect(Number(new URL(catcher.url).port), '127.0.0.1');
	socket.end('POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 9\r\n\r\n{');
	await once(socket.resume(), 'close');
	await fetch(catcher.url, { method: 'POST', body: '{"text":"Dear <script>"}' });
	assert.match(await (await fetch(catcher.url)).text(), /Dear &lt;script>/);
});
