import assert from 'node:assert/strict';
import { test } from 'node:test';
import { route } from './custom-route.ts';
import { Upstream } from './proxy/testing-upstream.ts';
import { proxy } from './proxy-route.ts';
import { openTestGateway } from './testing-gateway.ts';

const headers = { 'content-type': 'Text/Event-Stream; charset=utf-8' };
const event = Buffer.from('data: 1\n\n');
const ada = { subject: 'ada', issuer: 'test', scopes: ['user'] };

for (const path of ['/own', '/external/a']) {
	test(`the event stream of ${path} ends with its token, and counts as a stream`, {
		timeout: 60_000,
	}, async (t) => {
		await using service = await Upstream.open((_, response) => {
			response.writeHead(200, headers).write(event);
		});
		const endless = () => new ReadableStream({ start: (body) => body.enqueue(event) });
		let validMs = 100;
		await using gateway = await openTestGateway({
			auth: async () => ({ ...ada, expiresAtMs: Date.now() + validMs }),
			limits: { streams: 2 },
			routes: [
				route('GET /own', { auth: 'user' }, () => new Response(endless(), { headers })),
				proxy('/external/*', { to: service.origin, auth: 'user' }),
			],
		});
		const open = () =>
			gateway.fetch(path, { headers: { authorization: 'Bearer a' }, signal: t.signal });
		await assert.rejects(
			open().then((response) => response.text()),
			TypeError,
		);
		validMs = 3_600_000;
		const { body } = await open();
		assert.equal((await gateway.fetch('/v1/count?to=1')).status, 503);
		await body?.cancel();
	});
}
