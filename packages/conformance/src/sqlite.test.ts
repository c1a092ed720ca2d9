import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeDatabases, nodeHost, type RandomSource } from 'flotilla/engine';
import { type DatabaseUnderTest, databaseSuite } from './database-suite.ts';

const { clock } = nodeHost();

const databases = new NodeDatabases(clock, { next: Math.random } as RandomSource, assert.fail);

/** The share of transactions that the engine reruns on purpose. */
for (const rerunShare of [0, 0.5]) {
	databaseSuite(
		`SQLite with a share of ${rerunShare} run twice`,
		async (): Promise<DatabaseUnderTest> => {
			const directory = await mkdtemp(join(tmpdir(), 'flotilla-sqlite-'));
			const database = await databases.open('test', { directory, rerunShare });
			return {
				database,
				reopen: () => databases.open('test', { directory, rerunShare }),
				async close() {
					await database.close();
					await rm(directory, { recursive: true });
				},
			};
		},
	);
}
