import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { importFence } from './testing-pages.ts';

interface Page {
	follow(id: string, show: (title: string) => void, signal: AbortSignal): Promise<void>;
}

const Id = z.object({ id: z.string() });
const Task = Id.extend({ title: z.string(), done: z.boolean() });
const Tasks = contract('tasks', {
	version: 1,
	queries: {
		watch: { input: Id, output: stream(Task), http: 'GET /tasks/{id}/events', auth: 'user' },
	},
});
const tasks = service(Tasks, () => ({
	queries: {
		async *watch({ id }, { principal, signal }) {
			yield { id, title: `seen with ${principal?.subject}`, done: false };
			await once(signal, 'abort');
		},
	},
}));

test("the browser's loop outlasts an expired token and a proxy's error page, and stops at a wrong token", async (t) => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'tasks-'));
	await using fleet = await run(app('tasks', [tasks]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	await using server = await gateway(fleet, {
		port: 0,
		auth: async (token) => {
			if (token === 'wrong') return undefined;
			const expiresAtMs = Date.now() + (token === 'first' ? 1_000 : 60_000);
			return { subject: token, issuer: 'test', scopes: ['user'], expiresAtMs };
		},
	});
	const tokens = ['first', 'unavailable', 'second', 'wrong'];
	let token: string | undefined;
	const getItem = () => {
		token = tokens.shift();
		return token;
	};
	Object.defineProperties(globalThis, {
		location: { value: { origin: server.url } },
		sessionStorage: { value: { getItem } },
	});
	const realFetch = fetch;
	t.mock.method(globalThis, 'fetch', async (...request: Parameters<typeof fetch>) =>
		token === 'unavailable' ? new Response('Bad Gateway', { status: 502 }) : realFetch(...request),
	);
	const { follow } = await importFence<Page>('build/browser', 'page.ts');

	const shown: string[] = [];
	const leaving = new AbortController();
	const show = (title: string) => {
		if (shown.push(title) === 2) leaving.abort();
	};
	await follow('a', show, leaving.signal);
	assert.deepEqual(shown, ['seen with first', 'seen with second']);
	await assert.rejects(follow('a', show, t.signal), { code: 'FLOTILLA_UNAUTHENTICATED' });
});
