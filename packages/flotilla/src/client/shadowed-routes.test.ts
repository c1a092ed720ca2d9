import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { httpClient } from './http-client.ts';

test('a value that would send a call to the route of another operation is rejected', async () => {
	const byId = { input: z.object({ id: z.string() }), auth: 'public' } as const;
	const Files = contract('files', {
		version: 1,
		commands: {
			remove: { ...byId, http: 'DELETE /files/{id}' },
			removeAll: { http: 'DELETE /files/all', auth: 'public' },
			lock: { ...byId, http: 'PUT /files/{id}/lock' },
			putDraft: { ...byId, http: 'PUT /files/drafts/{id}' },
		},
	});
	const sent: string[] = [];
	const files = httpClient(Files, {
		baseUrl: 'http://shop.test',
		async fetch(url, { method }) {
			sent.push(`${method} ${new URL(url).pathname}`);
			return new Response(null, { status: 204 });
		},
	});
	const invalid = { code: 'FLOTILLA_INPUT_INVALID', effect: 'none' };
	await assert.rejects(files.remove({ id: 'all' }), { ...invalid, message: /files@1\/removeAll/ });
	await assert.rejects(files.lock({ id: 'drafts' }), { ...invalid, message: /files@1\/putDraft/ });
	await files.remove({ id: 'drafts' });
	await files.lock({ id: 'all' });
	await files.putDraft({ id: 'lock' });
	await files.removeAll();
	assert.deepEqual(sent, [
		'DELETE /v1/files/drafts',
		'PUT /v1/files/all/lock',
		'PUT /v1/files/drafts/lock',
		'DELETE /v1/files/all',
	]);
});
