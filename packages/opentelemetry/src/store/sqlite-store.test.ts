import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { TestStore } from './testing-store.ts';

const damages: Readonly<Record<string, (file: Buffer) => Buffer>> = {
	'in its header': (file) => file.fill('x', 0, 100),
	'in its pages': (file) => file.fill('x', 4_096, 40_960),
	'by a cut': (file) => file.subarray(0, 10_000),
	'within a row': (file) =>
		file.fill('x', file.indexOf('{"traceId"'), file.indexOf('{"traceId"') + 5),
};

for (const [where, damage] of Object.entries(damages)) {
	test(`a file that is broken ${where} is set aside with one warning, and a new one begins`, async () => {
		using kept = new TestStore();
		kept.write([{ trace: 1 }]);
		kept.restart(() => writeFileSync(kept.path, damage(readFileSync(kept.path))));
		assert.deepEqual(await kept.found(), []);
		kept.write([{ trace: 2 }]);
		kept.restart();
		assert.deepEqual(await kept.found(), [2]);
		assert.equal(kept.warnings.length, 1);
		assert.ok(statSync(`${kept.path}.broken`).size > 0);
	});
}

test('the file of a newer version stays as it is, and telemetry continues in memory', async () => {
	using kept = new TestStore();
	kept.restart(() => {
		using database = new DatabaseSync(kept.path);
		database.exec('pragma user_version = 2');
	});
	const before = readFileSync(kept.path);
	kept.write([{ trace: 1 }]);
	assert.deepEqual(await kept.found(), [1]);
	assert.match((await kept.ask('status')).warnings.join(), /a newer version/);
	kept.restart(() => assert.ok(before.equals(readFileSync(kept.path))));
});
