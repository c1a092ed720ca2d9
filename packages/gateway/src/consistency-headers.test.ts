import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { gateway } from './gateway.ts';
import { fixedLimits } from './limits.ts';

const reported = { output: z.object({ level: z.string() }), auth: 'public' } as const;
const Levels = contract('levels', {
	version: 1,
	queries: { own: { ...reported, http: 'GET /own' }, below: { ...reported, http: 'GET /below' } },
	commands: { change: { ...reported, http: 'POST /own', idempotent: true } },
});
const levels = service(Levels, { needs: { levels: Levels } }, ({ call }) => ({
	queries: {
		own: (_, { consistency }) => ({ level: consistency }),
		below: () => call.levels.own(),
	},
	commands: { change: (_, { consistency }) => ({ level: consistency }) },
}));

test('a client chooses the level only for its own query, and malformed choices are rejected', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'levels-'));
	await using fleet = await run(app('tested', [levels]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	await using server = await gateway(fleet, { port: 0 });
	const ask = async (route: string, level: string, seen = 'v1') => {
		const [method = '', path] = route.split(' ');
		const headers = { 'flotilla-consistency': level, 'flotilla-seen': seen };
		const body = (await (
			await fetch(`${server.url}/v1${path}`, { method, headers })
		).json()) as Record<string, string>;
		return body.level ?? body.code;
	};
	assert.equal(await ask('GET /own', 'eventual'), 'eventual');
	assert.equal(await ask('GET /below', 'eventual'), 'strong');
	assert.equal(await ask('POST /own', 'eventual'), 'strong');
	const longest = `v1 ${'a'.repeat(fixedLimits.seenLength - 5)}=1`;
	assert.equal(await ask('GET /own', 'causal', longest), 'causal');
	for (const [level = '', seen] of [['weak'], ['causal', 'v1 a=b'], ['causal', `${longest}1`]]) {
		assert.equal(await ask('GET /own', level, seen), 'FLOTILLA_REQUEST_MALFORMED');
	}
	const [client, invalid] = [
		fleet.client(Levels),
		{ code: 'FLOTILLA_INPUT_INVALID', effect: 'none' },
	];
	await assert.rejects(client.own(undefined, { consistency: 'weak' as never }), invalid);
	await assert.rejects(client.change(undefined, { consistency: 'causal' }), invalid);
});
