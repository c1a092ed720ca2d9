import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { beginAtOneMoment } from './one-moment.ts';

test('commits between the beginnings of two reads never show an effect without its cause', async (t) => {
	using opened = new DisposableStack();
	const { path } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'moment-')));
	const open = (name: string) => opened.use(new DatabaseSync(join(path, name)));
	const writers = [open('cause'), open('effect')];
	for (const one of writers) one.exec('pragma journal_mode = wal; create table steps (step)');
	const [cause, effect] = [open('cause'), open('effect')];
	// The app commits in both databases just before each of the first reads of the second one.
	let commits = 0;
	const prepare = effect.prepare.bind(effect);
	t.mock.method(effect, 'prepare', (text: string) => ({
		get() {
			if (commits++ < 4) for (const one of writers) one.exec('insert into steps values (1)');
			return prepare(text).get();
		},
	}));
	await beginAtOneMoment([cause, effect], {});
	const [causes, effects] = [cause, effect].map((one) =>
		one.prepare('select count(*) from steps').get(),
	);
	assert.deepEqual(effects, causes);
});
