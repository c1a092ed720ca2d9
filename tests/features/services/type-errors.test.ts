// The compiler names a misspelling in the first line of a short error.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const root = join(import.meta.dirname, '../../..');

const source = `
import { type Contract, contract, type Implementation, service } from 'flotilla';
import { z } from 'zod';

declare module 'flotilla' { interface Register { scopes: 'user' | 'admin' } }

const Note = z.object({ id: z.string() });
const Notes = contract('notes', {
	version: 1,
	queries: { get: { input: Note, output: Note, auth: 'public' }, count: { auth: 'admni' } },
});
const Desk = contract('desk', {
	version: 1,
	queries: { get: { input: Note, output: Note } },
	commands: { write: { input: Note, auth: ['user', 'admin'] } },
});

service(Desk, { migrations: [] }, ({ tx }) => {
	const get = (note: { id: string }) => note;
	return { queries: { get }, commands: { wirte: () => tx(() => {}) } };
});
service(Desk, () => ({ queries: { get: (note) => note, gte: () => {} }, commands: { write() {} } }));

// These are right.
service(Desk, { migrations: [] }, ({ tx }) => {
	return { queries: { get: ({ id }) => ({ id: id.trim() }) }, commands: { write: ({ id }) => tx(() => void id.length) } };
});
export const generic = <C extends Contract>(one: C, handlers: Implementation<C, Readonly<Record<never, never>>>) => service(one, () => handlers);
export { Notes };
`;

test('a misspelt scope or handler gives one short error that names it', () => {
	const parent = join(root, 'node_modules/.flotilla-type-errors');
	mkdirSync(parent, { recursive: true });
	using directory = mkdtempDisposableSync(join(parent, 'app-'));
	const compilerOptions = {
		composite: false,
		declarationMap: false,
		noEmit: true,
		types: ['node'],
	};
	const files = {
		'package.json': '{ "type": "module" }',
		'tsconfig.json': JSON.stringify({
			extends: join(root, 'tsconfig.base.json'),
			compilerOptions,
			include: ['*.ts'],
		}),
		'app.ts': source,
	};
	for (const [name, text] of Object.entries(files)) writeFileSync(join(directory.path, name), text);
	const tsc = join(root, 'node_modules/.bin/tsc');
	const { stdout } = spawnSync(tsc, ['--pretty', 'false'], {
		cwd: directory.path,
		encoding: 'utf8',
	});
	// The parameters of handlers may lose their types after such an error.
	const lines = stdout
		.trim()
		.split('\n')
		.filter((line) => !line.includes('TS7006'));
	assert.deepEqual(
		lines.map((line) => /admni|wirte|gte/.exec(line)?.[0]),
		['admni', 'wirte', 'gte'],
		stdout,
	);
	for (const line of lines) assert.ok(line.length < 600, line);
});
