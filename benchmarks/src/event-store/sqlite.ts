// The floor: one row for each event, and one commit for all callers that wait.
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';
import type { Appender, Line, StoreOptions } from './event-store.ts';

export async function open({ directory }: StoreOptions): Promise<Appender> {
	const database = new DatabaseSync(join(directory, 'events.sqlite'));
	database.exec(`
		pragma journal_mode = wal; pragma synchronous = full;
		create table events (position integer primary key, stream text, version integer, data text, unique (stream, version))`);
	const insert = database.prepare('insert into events (stream, version, data) values (?, ?, ?)');
	let group: Promise<void> | undefined;
	const commitSoon = async (): Promise<void> => {
		database.exec('begin immediate');
		await setImmediate();
		group = undefined;
		database.exec('commit');
	};
	return {
		append: (lines: readonly Line[]) => {
			group ??= commitSoon();
			for (const [index, line] of lines.entries())
				insert.run(line.orderId, index + 1, JSON.stringify(line));
			return group;
		},
		count: async () =>
			Number(database.prepare('select count(*) as count from events').get()?.count),
		close: async () => database.close(),
	};
}
