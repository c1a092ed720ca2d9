import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { databaseSuite } from '@flotilla/conformance';
import { openEmbedded } from '@flotilla/postgres/embedded';
import { createPglite } from './create-pglite.ts';
import { createCluster } from './empty-cluster.ts';
import { SessionSocket } from './session-socket.ts';

// All tests share one instance, because a start takes longer than most of them.
const directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-pglite-'));
const dataDir = join(directory.path, 'cluster');
await createCluster(dataDir);
const pglite = await createPglite({ dataDir });

after(async () => {
	await pglite.close();
	await directory.remove();
});

databaseSuite('PGlite', async () => {
	const reopen = () => openEmbedded('test', () => new SessionSocket(pglite), { directory: '' });
	const database = await reopen();
	return {
		database,
		reopen,
		canPrepare: false,
		async close() {
			await database.close();
			await pglite.exec('begin read write; drop schema flotilla cascade; commit');
		},
	};
});
