import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { fixedLimits } from '../limits.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';
import { JsonResponses } from './json-responses.ts';

const json = JSON.stringify('x'.repeat(5_000));

/** Sends a body to a client that accepts gzip. Resolves with the coding in which it has arrived. */
async function codingFrom(responses: JsonResponses): Promise<string> {
	const sent = Promise.withResolvers<[number, ResponseHeaders, string | Uint8Array]>();
	const context = {
		request: { headers: { 'accept-encoding': 'gzip' } },
		respond: (...response: Awaited<typeof sent.promise>) => sent.resolve(response),
	};
	await responses.sendUntagged(context as unknown as RequestContext, json, { headers: {} });
	const [, { 'content-encoding': coding = 'identity' }, body] = await sent.promise;
	assert.equal(String(coding === 'gzip' ? gunzipSync(body) : body), json);
	return coding;
}

// Not through a server: admission control may spread requests over turns, between which compressions end.
test('beyond the limit of compressions, responses are sent uncompressed', async () => {
	const responses = new JsonResponses();
	const length = fixedLimits.compressions + 1;
	const codings = await Promise.all(Array.from({ length }, () => codingFrom(responses)));
	assert.deepEqual(codings, [...Array(fixedLimits.compressions).fill('gzip'), 'identity']);
	assert.equal(await codingFrom(responses), 'gzip');
});
