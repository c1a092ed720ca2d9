import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { AuditLog } from './audit-log.ts';
import { limits } from './limits.ts';

const intent = { commandId: 'first', subject: 'ada', action: 'drop', target: 'job 1' };

test('a change that was interrupted stays unknown, and does not happen again', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-audit-'));
	const file = join(directory.path, 'audit.sqlite');
	{
		using interrupted = new AuditLog(file);
		void interrupted.record(intent, () => new Promise(() => {}));
	}
	using log = new AuditLog(file);
	assert.equal((await log.record(intent, async () => undefined)).outcome, 'unknown');
});

test('a cursor leads to the older entries', async () => {
	using log = new AuditLog(':memory:');
	for (let place = 0; place <= limits.resultRows; place++) {
		await log.record({ ...intent, commandId: `${place}` }, async () => undefined);
	}
	const { rows, next } = log.list(log.list(undefined).next);
	assert.deepEqual([rows.map(({ id }) => id), next], [[1], undefined]);
});
