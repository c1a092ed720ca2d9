import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { membersOf } from './members.ts';

const SOURCE = `export interface Options {
	/** Where it is:
	 * here; or there. */
	readonly place: string;
	/** Does it. @returns nothing */
	run?<T>(input: T): Promise<T>;
}
export const limits = {
	/** Calls at once. */
	calls: 10_000,
} as const;
export interface Silent { a: 1 }
`;

test('members are read with their comments, and rejected without', () => {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-members-'));
	try {
		const file = join(directory, 'a.ts');
		writeFileSync(file, SOURCE);
		assert.deepEqual(membersOf(file, 'Options'), [
			{ name: 'place', isOptional: false, value: '', comment: 'Where it is: here; or there.' },
			{ name: 'run', isOptional: true, value: '', comment: 'Does it.' },
		]);
		assert.deepEqual(membersOf(file, 'limits'), [
			{ name: 'calls', isOptional: false, value: '10_000', comment: 'Calls at once.' },
		]);
		assert.throws(() => membersOf(file, 'Nothing'), /has no Nothing/);
		assert.throws(() => membersOf(file, 'Silent'), /no comment on a of Silent/);
	} finally {
		rmSync(directory, { recursive: true });
	}
});
