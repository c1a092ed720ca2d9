import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { causalSession, httpClient } from 'flotilla/client';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { Votes } from './testing-votes.ts';

async function startMembers(opened: AsyncDisposableStack) {
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'partition-')));
	const members = Object.entries(await freeAddresses(['a', 'b', 'c']))
		.map((pair) => pair.join('='))
		.join();
	const start = async (name: string) => {
		const child = fork(
			new URL('./partition-member.ts', import.meta.url),
			[join(path, name), name, members],
			{ execArgv: ['--conditions=flotilla-src'] },
		);
		const ended = once(child, 'exit');
		opened.defer(async () => void (child.kill('SIGKILL') && (await ended)));
		const [url] = await Promise.race([once(child, 'message'), ended]);
		return {
			url: String(url),
			votes: (session = causalSession(), attemptsMax = 10) =>
				httpClient(Votes, { baseUrl: url, fetch: session, attemptsMax }),
			network: (state: 'cut' | 'healed') =>
				Promise.all([once(child, 'message'), child.send(state)]),
		};
	};
	return Promise.all([start('a'), start('b'), start('c')]);
}

async function countOverGrpc(url: string, metadata: Readonly<Record<string, string>>) {
	const session = connect(url);
	const head = {
		':method': 'POST',
		':path': '/votes.v1.Votes/Count',
		'content-type': 'application/grpc',
	};
	const [headers] = await once(
		session.request({ ...head, ...metadata }).end(new Uint8Array(5)),
		'response',
	);
	session.destroy();
	return headers;
}

test('clients of real processes get each level on both sides of a partition', {
	timeout: 180_000,
}, async (t) => {
	await using opened = new AsyncDisposableStack();
	const [a, , c] = await startMembers(opened);
	const [causal, rejected] = [{ consistency: 'causal' } as const, { code: 'FLOTILLA_UNAVAILABLE' }];
	const kept = new Map<string, string>();
	const storage = { getItem: (key: string) => kept.get(key) ?? null, setItem: kept.set.bind(kept) };
	const stays = causalSession();
	await a.votes(stays).vote();
	assert.deepEqual(await c.votes(stays).count(undefined, causal), { count: 1 });

	await c.network('cut');
	await a.votes(causalSession({ storage })).vote(undefined, { timeoutMs: 60_000 });
	const reloaded = causalSession({ storage });
	await assert.rejects(c.votes(stays, 1).count(), rejected);
	await assert.rejects(c.votes(reloaded, 1).count(undefined, causal), rejected);
	await assert.rejects(c.votes(fetch, 1).count(undefined, causal), rejected);
	assert.deepEqual(await c.votes(stays).count(undefined, causal), { count: 1 });
	assert.deepEqual(await c.votes(reloaded).count(undefined, { consistency: 'eventual' }), {
		count: 1,
	});
	const headers = { 'flotilla-consistency': 'causal', 'flotilla-seen': 'v1' };
	assert.match((await countOverGrpc(c.url, headers))['flotilla-seen'], /^v1 votes=\d+$/);
	await Promise.all([a.votes().cheer(), c.votes().cheer()]);
	assert.deepEqual(await c.votes().cheers(), { count: 1 });

	await c.network('healed');
	for (const member of [a, c]) {
		while ((await member.votes().cheers()).count !== 2) await sleep(250, undefined, t);
	}
	assert.deepEqual(await c.votes(reloaded).count(undefined, causal), { count: 2 });
	kept.set('flotilla-seen', `v1 votes=${Number.MAX_SAFE_INTEGER}`);
	assert.deepEqual(
		await c.votes(reloaded).count(undefined, causal),
		{ count: 2 },
		'a forged position',
	);
});
