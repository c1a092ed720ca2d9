import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Finding } from './investigate.ts';
import { readRegression, readRegressions, replayOptionsOf, saveRegression } from './regression.ts';

const finding = {
	seed: 17,
	failure: { kind: 'always', name: 'Stock is never negative!', message: 'it was false', atMs: 5 },
	only: ['process.crash/nemesis#0'],
} as unknown as Finding;

function inDirectory(check: (directory: string) => void): void {
	const directory = mkdtempSync(join(tmpdir(), 'regressions-'));
	try {
		check(directory);
	} finally {
		rmSync(directory, { recursive: true });
	}
}

test('a saved finding is read again by its simulation, and by no other', () => {
	inDirectory((directory) => {
		const path = saveRegression(join(directory, 'deep'), 'the shop', finding);
		assert.match(path, /the-shop-stock-is-never-negative-17-[0-9a-f]{6}\.json$/);
		assert.equal(saveRegression(join(directory, 'deep'), 'the shop', finding), path);
		const [read, ...others] = readRegressions(join(directory, 'deep'), 'the shop');
		assert.deepEqual(others, []);
		assert.equal(read?.seed, 17);
		assert.deepEqual(read.only, finding.only);
		assert.deepEqual(replayOptionsOf(read), { seed: 17, only: finding.only });
		assert.deepEqual(readRegressions(join(directory, 'deep'), 'another'), []);
	});
});

test('a file with a mistyped module or principal is rejected', () => {
	const call = { id: 1, operation: 'a.b', idempotencyKey: 'k', startMs: 0 };
	inDirectory((directory) => {
		const path = join(directory, 'edited.json');
		const read = (changes: object) => {
			writeFileSync(path, JSON.stringify({ version: 2, simulation: 's', seed: 1, ...changes }));
			return readRegression(path);
		};
		assert.equal(read({ module: 'app.ts', calls: [call] }).seed, 1);
		for (const changes of [{ module: 5 }, { calls: [{ ...call, principal: { subject: 'ada' } }] }])
			assert.throws(() => read(changes), /is not a regression/);
	});
});

test('findings of one run get different files, however similar their names are', () => {
	const long = 'suspected missing compensation in parcel-deliveries@1/';
	const failures = [
		...[`${long}send`, `${long}forward`, '在庫', '残高', 'a > 0', 'a < 0'].map((name) => ({
			name,
		})),
		{ kind: 'eventually' },
		{ kind: 'always' },
	];
	inDirectory((directory) => {
		for (const differences of failures) {
			const failure = { ...finding.failure, ...differences };
			saveRegression(directory, 'the shop', { ...finding, failure } as Finding);
		}
		assert.equal(readRegressions(directory, 'the shop').length, failures.length);
	});
});

test('a saved finding keeps how long faults struck, where that was asked for', () => {
	inDirectory((directory) => {
		const path = saveRegression(directory, 'the shop', finding, { forMs: 120_000 });
		assert.deepEqual(replayOptionsOf(readRegression(path)), {
			seed: 17,
			only: finding.only,
			forMs: 120_000,
		});
	});
});

test('no directory means no regressions; a broken or newer file is rejected by name', () => {
	inDirectory((directory) => {
		assert.deepEqual(readRegressions(join(directory, 'none'), 'the shop'), []);
		writeFileSync(join(directory, 'a.json'), '{');
		assert.throws(() => readRegressions(directory, 'the shop'), /a\.json is not a regression/);
		writeFileSync(join(directory, 'a.json'), '{"version":5}');
		assert.throws(() => readRegressions(directory, 'the shop'), /a\.json has the version 5/);
		writeFileSync(join(directory, 'a.json'), '{"version":1,"simulation":"x","seed":1.5,"only":[]}');
		assert.throws(() => readRegressions(directory, 'the shop'), /something is missing/);
	});
});

test('a file has only the beginning of a huge message', () => {
	inDirectory((directory) => {
		const failure = { ...finding.failure, message: 'x'.repeat(1e6) };
		const path = saveRegression(directory, 'the shop', { ...finding, failure });
		assert.match(readRegression(path).found.message, /^x{9999}…$/);
	});
});
