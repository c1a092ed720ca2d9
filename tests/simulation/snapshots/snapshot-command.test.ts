// `flotilla sim --from`, as a user runs it.
import assert from 'node:assert/strict';
import { copyFileSync, globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ended, inDirectory, startWith } from '../../../packages/cli/src/sim/testing-command.ts';
import { backUpLibrary, encryptionKey, oldLoan, readers } from './loans/snapshot.ts';

const sourceOf = (name: string) =>
	readFileSync(new URL(`./loans/${name}`, import.meta.url), 'utf8');
const files = {
	'app.ts': sourceOf('app.ts'),
	'contracts.ts': sourceOf('contracts.ts'),
	'services.ts': sourceOf('services.ts').replace(
		'await t.run`update loans',
		'if (!loan.note) throw new Error(loan.card); await t.run`update loans',
	),
};

test('a finding from a snapshot is saved without its data, and replays only with it', () =>
	inDirectory(files, async (cwd) => {
		await backUpLibrary(cwd);
		rmSync(join(cwd, 'data'), { recursive: true });
		const variables = { FLOTILLA_ENCRYPTION_KEY: encryptionKey };
		const sim = (...words: readonly string[]) =>
			ended(startWith({ cwd, variables }, 'sim', '--jobs', '1', ...words));
		const quick = ['--faults', 'none', '--shrink-attempts', '2'];
		const from = ['--from', 'library.snapshot'];

		// The ids of the snapshot are random. Nearly every seed finds the row.
		const found = await sim('--seeds', '10', ...quick, ...from);
		assert.equal(found.code, 1, found.stderr);
		assert.match(found.stdout, new RegExp(`renew failed on \\S+ ${oldLoan.card}`));
		assert.match(found.stdout, /Replay: .* regressions\/\S+ --from library.snapshot --trace/);
		const written = globSync('{regressions,.flotilla/findings}/*', { cwd });
		assert.equal(written.length, 1);
		const [saved] = written as [string];
		const text = saved + readFileSync(join(cwd, saved), 'utf8');
		for (const value of [oldLoan, ...readers].flatMap(Object.values))
			assert.ok(!text.includes(value), text);
		assert.doesNotMatch(text, /"calls"|"only"/);

		const replayed = await sim(saved, ...from);
		assert.equal(replayed.code, 1);
		assert.match(replayed.stdout, /An earlier finding, which has come back/);

		const other = new URL('../../upgrades/released/29348c29-sqlite.snapshot', import.meta.url);
		copyFileSync(other, join(cwd, 'other.snapshot'));
		for (const words of [[], ['--from', 'other.snapshot']]) {
			const { code, stderr } = await sim(saved, ...words);
			assert.equal(code, 2);
			assert.match(stderr, /started from the snapshot of \d{4}-.*Name that snapshot with --from/s);
		}

		const without = await sim('--seeds', '1', ...quick);
		assert.equal(without.code, 0, without.stdout);
		assert.match(without.stderr, /was not replayed: it needs --from/);
	}));
