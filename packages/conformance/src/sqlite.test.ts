import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeHost, type RandomSource } from 'flotilla/engine';
import { NodeDatabases } from 'flotilla/internal';
import { type DatabaseUnderTest, databaseSuite } from './database-suite.ts';

const { clock } = nodeHost();

const databases = new NodeDatabases(clock, { next: Math.random } as RandomSource, assert.fail);

const variants = {
	SQLite: {},
	'SQLite with every second transaction run twice': { rerunShare: 0.5 },
	'SQLite without group commit': { declaration: { groupCommit: false } },
};

for (const [name, options] of Object.entries(variants)) {
	databaseSuite(name, async (): Promise<DatabaseUnderTest> => {
		const directory = await mkdtemp(join(tmpdir(), 'flotilla-sqlite-'));
		const database = await databases.open('test', { directory, ...options });
		return {
			database,
			reopen: () => databases.open('test', { directory, ...options }),
			async close() {
				await database.close();
				await rm(directory, { recursive: true });
			},
		};
	});
}
