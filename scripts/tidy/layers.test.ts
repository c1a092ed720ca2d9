import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { show } from './finding.ts';
import { checkLayers, LAYERS } from './layers.ts';
import { sample } from './testing-sample.ts';

const SRC = 'packages/flotilla/src';
const check = (path: string, text: string) =>
	checkLayers(sample({ [`${SRC}/${path}`]: text })).map(show);

test('imports point downwards', () => {
	assert.deepEqual(check('call/a.ts', "import '../context/b.ts';\nimport './c.ts';"), []);
	assert.deepEqual(check('call/a.ts', "import '../limits.ts';"), []);
	assert.deepEqual(check('database/sqlite/a.ts', "import '../../host/b.ts';"), []);
	assert.deepEqual(check('context/a.ts', "\nimport '../call/b.ts';"), [
		`${SRC}/context/a.ts:2  context/ imports call/, which stands above it  -> move what both need below, or let call/ hand it in`,
	]);
});

test('each feature is a layer', () => {
	assert.deepEqual(check('features/sagas/a.ts', "import '../jobs/b.ts';"), []);
	assert.equal(check('features/jobs/a.ts', "import '../sagas/b.ts';").length, 1);
	assert.equal(check('service/a.ts', "import '../features/jobs/b.ts';").length, 1);
});

test('an optional feature is imported only through its entry point', () => {
	const text = "import type { HeldLock } from './features/locks/lock.ts';";
	assert.deepEqual(check('locks.ts', text), []);
	assert.match(
		String(check('engine.ts', text)),
		/engine.ts imports features\/locks, which is optional/,
	);
	assert.equal(check('run/a.ts', "import '../features/locks/b.ts';").length, 1);
	assert.deepEqual(check('admin.ts', "import './features/locks/admin-contract.ts';"), []);
	assert.equal(check('admin.ts', "import './features/locks/administration.ts';").length, 1);
	assert.equal(check('features/sessions/a.ts', "import '../locks/b.ts';").length, 1);
	assert.equal(check('service/a.ts', "import '@flotilla/protocols/crdt';").length, 1);
	assert.deepEqual(check('features/replication/a.ts', "import '../consensus/b.ts';"), []);
});

test('the simulator has its own layers', () => {
	const path = 'packages/simulator/src/kernel/a.ts';
	const complaints = (text: string): number => checkLayers(sample({ [path]: text })).length;
	assert.equal(complaints("import '../limits.ts';"), 0);
	assert.equal(complaints("import '../machine/b.ts';"), 1);
});

test('the code map lists every layer, in this order', () => {
	const root = new URL('../../', import.meta.url);
	const map = ['', 'packages/simulator/', 'packages/protocols/']
		.map((directory) => readFileSync(new URL(`${directory}ARCHITECTURE.md`, root), 'utf8'))
		.join('\n');
	for (const [src, layers] of Object.entries(LAYERS)) {
		const [, table = ''] = map.split(`\`${src.slice(0, -1)}\`, from the lowest layer up`);
		const [rows = ''] = table.split('\n\n').filter((part) => part.startsWith('|'));
		const listed = rows.split('\n').flatMap((row) => {
			const [, name = ''] = row.split('|');
			return [...name.matchAll(/`([\w/-]+)\/`/g)].map(([, directory]) => directory);
		});
		assert.deepEqual(
			listed,
			layers.filter((layer) => existsSync(new URL(src + layer, root))),
		);
	}
});

test('the real world is for run/, entry points and tests', () => {
	const text = "import '../node/clock.ts';";
	assert.deepEqual(check('run/a.ts', text), []);
	assert.deepEqual(check('service/a.test.ts', text), []);
	assert.deepEqual(check('run.ts', "import './node/clock.ts';"), []);
	assert.match(String(check('service/a.ts', text)), /imports the real world/);
	assert.deepEqual(check('node/sqlite.ts', "import '../database/a.ts';"), []);
	assert.equal(check('host/a.ts', "import '../node/clock.ts';").length, 1);
});

test('entry points stand above, and a new directory needs a place', () => {
	assert.deepEqual(check('index.ts', "export * from './run/a.ts';"), []);
	assert.match(String(check('call/a.ts', "import '../index.ts';")), /an entry point above it/);
	assert.match(String(check('stuff/a.ts', '')), /stuff\/ is no known layer/);
});
