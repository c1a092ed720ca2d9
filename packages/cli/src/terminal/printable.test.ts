import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { contract } from 'flotilla';
import { openApiDocument } from 'flotilla/gateway';
import { flotilla, inFolder } from '../sim/testing-command.ts';
import { printable } from './printable.ts';

test('text of strangers can neither steer the terminal nor reverse a line', () => {
	assert.equal(printable('ä\u001b[2J\u202eb\u2067'), 'ä\\u001b[2J\\u202eb\\u2067');
});

const Shop = contract('shop', { version: 1, queries: { get: { http: 'GET /a', auth: 'public' } } });

test('no command prints the control characters of a process, a gateway or a file', () =>
	inFolder({}, async (folder) => {
		const text = 'evil\u001b]52;c;aWQK\u0007\u009b2J\u202e\r';
		const link = { service: '', endpoint: '', instance: null, lastFailure: text };
		const saga = { id: '1', command: '', state: '', beganAtMs: 0, error: text };
		const answers: Readonly<Record<string, unknown>> = {
			'/process': [{ app: '', serves: [], startedAtMs: 0, links: [link] }],
			'/events': [],
			'/sagas/one': [saga],
			'/openapi.json': openApiDocument({ title: '', version: '1', contracts: [Shop] }),
		};
		await using server = createServer((request, response) => {
			const answer = answers[request.url?.split('?')[0] ?? ''];
			response.writeHead(answer ? 200 : 400).end(JSON.stringify(answer ?? { error: text }));
		});
		await once(server.listen(0, '127.0.0.1'), 'listening');
		const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
		const write = (name: string, ...values: object[]) =>
			writeFileSync(join(folder, name), values.map((one) => JSON.stringify(one)).join('\n'));
		write('operations.json', { url, token: '', processId: process.pid });
		write(
			'history.jsonl',
			{ format: 'flotilla-history', version: 1, model: 'register' },
			{ process: text, input: { kind: 'read' }, output: text, calledAt: 0, returnedAt: 1 },
		);
		const commands = [
			'status --data .',
			'sagas show 1 --data .',
			'sagas show 1 --data . --json',
			'jobs list --data .',
			`call shop.get --url ${url} --json`,
			'verify history.jsonl',
		];
		const checked = commands.map(async (command) => {
			const { stdout, stderr } = await flotilla(folder, ...command.split(' '));
			assert.match(stdout + stderr, /evil/, command);
			assert.doesNotMatch(stdout + stderr, /(?!\n)[\p{Cc}\p{Bidi_Control}]/u, command);
		});
		await Promise.all(checked);
	}));
