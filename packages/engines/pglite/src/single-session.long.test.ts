import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { databaseSuite } from '@flotilla/conformance';
import { createCluster } from './empty-cluster.ts';
import { SingleSession } from './single-session.ts';

// All tests share one instance, because a start takes longer than most of them.
const directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-pglite-'));
const dataDir = join(directory.path, 'cluster');
await createCluster(dataDir);
const session = await SingleSession.start(dataDir);
const { pglite } = session;

after(async () => {
	await pglite.close();
	await directory.remove();
});

databaseSuite('PGlite', async () => {
	const reopen = () => session.open('test', { directory: '' });
	const database = await reopen();
	return {
		database,
		reopen,
		async close() {
			await database.close();
			await pglite.exec('begin read write; drop schema flotilla cascade; commit');
		},
	};
});
