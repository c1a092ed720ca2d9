import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { printable } from '@flotilla/server/cli';
import { contract } from 'flotilla';
import { openApiDocument } from 'flotilla/internal';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

test('untrusted text can neither steer the terminal nor reverse a line', () => {
	assert.equal(printable('ä\u001b[2J\u202eb\u2067'), 'ä\\u001b[2J\\u202eb\\u2067');
});

const Shop = contract('shop', { version: 1, queries: { get: { http: 'GET /a', auth: 'public' } } });

test('no command prints the control characters of a process, a gateway or a file', () =>
	inDirectory({}, async (directory) => {
		const text = 'evil\u001b]52;c;aWQK\u0007\u009b2J\u202e\r';
		const link = {
			service: '',
			endpoint: '',
			instance: null,
			breaker: 'open',
			lastFailure: text,
		} as const;
		const counters = { processId: 0, startedAtMs: 0, busyMs: 0, cpuMs: 0, residentBytes: 0 };
		const times = { attempts: 0, beganAtMs: 0, changedAtMs: 0 };
		const items: Readonly<Record<string, object>> = {
			'processes/list': {
				app: '',
				instance: '',
				serves: [],
				endpoint: null,
				...counters,
				links: [link],
			},
			'sagas/show': {
				id: '1',
				command: '',
				state: 'failed',
				isOpen: true,
				traceId: '',
				steps: [],
				...times,
				error: text,
			},
		};
		const sources = [{ id: '', service: '', isShared: false }];
		const offer = {
			kind: 'query',
			scope: 'service',
			requiresService: false,
			timeoutMs: 9_000,
			sources,
		};
		const processes = [{ app: '', instance: '', services: [], expected: [], via: [], offer }];
		const responseTo = async (request: IncomingMessage): Promise<unknown> => {
			if (request.url === '/openapi.json')
				return openApiDocument({ title: '', version: '1', contracts: [Shop] });
			if (request.url === '/admin/survey') return { processes, failures: [] };
			if (request.url !== '/admin/run') return undefined;
			const item = items[((await json(request)) as { operation: string }).operation];
			return item && { entries: [{ key: [], item }], hasMore: false };
		};
		const error = { code: 'FLOTILLA_UNAVAILABLE', effect: 'none', message: text };
		await using server = createServer(async (request, response) => {
			const result = await responseTo(request);
			response.writeHead(result ? 200 : 400).end(JSON.stringify(result ?? error));
		});
		await once(server.listen(0, '127.0.0.1'), 'listening');
		const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
		const write = (name: string, ...values: object[]) =>
			writeFileSync(join(directory, name), values.map((one) => JSON.stringify(one)).join('\n'));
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
			const { stdout, stderr } = await flotilla(directory, ...command.split(' '));
			assert.match(stdout + stderr, /evil/, command);
			assert.doesNotMatch(stdout + stderr, /(?!\n)[\p{Cc}\p{Bidi_Control}]/u, command);
		});
		await Promise.all(checked);
	}));
