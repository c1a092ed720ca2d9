import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { membersOf } from './members.ts';

const SOURCE = `export const options = {
	/** Where it is:
	 * here; or there. */
	place: 'here',
	/** Does it. @returns nothing */
	run: () => {},
};
export const limits = {
	/** Calls at once. */
	calls: 10_000,
} as const;
export const silent = { a: 1 };
`;

test('members are read with their comments, and rejected without', () => {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-members-'));
	try {
		const file = join(directory, 'a.ts');
		writeFileSync(file, SOURCE);
		assert.deepEqual(membersOf(file, 'options'), [
			{ name: 'place', comment: 'Where it is: here; or there.' },
			{ name: 'run', comment: 'Does it.' },
		]);
		assert.deepEqual(membersOf(file, 'limits'), [{ name: 'calls', comment: 'Calls at once.' }]);
		assert.throws(() => membersOf(file, 'Nothing'), /has no Nothing/);
		assert.throws(() => membersOf(file, 'silent'), /no comment on a of silent/);
	} finally {
		rmSync(directory, { recursive: true });
	}
});
