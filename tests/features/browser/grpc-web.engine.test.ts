import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { openTestGateway } from '../../../packages/gateway/src/testing-gateway.ts';
import { noBrowser, openBrowser } from './testing-browser.ts';

/** Calls with encoded messages, as generated clients do below their types. */
const CALLS = `
const method = (type) => new exports.MethodDescriptor('', type, Array, Array, (bytes) => new Uint8Array(bytes), (bytes) => [...bytes]);
const unary = (format, url, request) => new Promise((resolve) =>
	new exports.GrpcWebClientBase({ format }).rpcCall(url, request, { deadline: Date.now() + 60000 }, method('unary'),
		(error, response) => resolve(error ? error.code : response)));
const streamed = (url, request) => new Promise((resolve) => {
	const messages = [];
	new exports.GrpcWebClientBase({ format: 'text' }).serverStreaming(url, request, {}, method('server_streaming'))
		.on('data', (message) => messages.push(message))
		.on('status', ({ code }) => resolve({ messages, code }));
});`;

test('the client grpc-web calls from a page of another origin', { skip: noBrowser }, async () => {
	await using site = createServer((_, response) =>
		response.setHeader('content-type', 'text/html').end('<title>Site</title>'),
	);
	await once(site.listen(0, '127.0.0.1'), 'listening');
	const origin = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
	await using api = await openTestGateway({ grpc: true, cors: { origins: [origin] } });
	await using browser = await openBrowser();
	await using tab = await browser.open(origin, { callsOtherOrigins: true });
	const library = await readFile(new URL('index.js', import.meta.resolve('grpc-web')), 'utf8');
	await tab.page.addScriptTag({
		content: `var exports = {}, module = { exports };\n${library};${CALLS}`,
	});
	const run = (call: string) =>
		tab.page.evaluate(call.replace('~', `${api.gateway.url}/probe.v1.Probe`));
	api.handlers.release('a');
	for (const format of ['text', 'binary']) {
		// { name: 'a' }
		assert.deepEqual(await run(`unary('${format}', '~/Held', [10, 1, 97])`), [10, 1, 97]);
		assert.equal(await run(`unary('${format}', '~/Member', [])`), 16);
	}
	// { to: 2 } and { to: 1, thenFail: true }
	assert.deepEqual(await run("streamed('~/Count', [8, 2])"), {
		messages: [
			[8, 1],
			[8, 2],
		],
		code: 0,
	});
	assert.deepEqual(await run("streamed('~/Count', [8, 1, 16, 1])"), {
		messages: [[8, 1]],
		code: 5,
	});
});
