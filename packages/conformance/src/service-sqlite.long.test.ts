import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeHost } from 'flotilla/engine';
import { NodeDatabases } from 'flotilla/internal';
import { serviceSuite } from './service-suite.ts';

const { clock, random } = nodeHost();

serviceSuite('SQLite', async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'flotilla-services-'));
	return {
		databases: new NodeDatabases(clock, random, assert.fail),
		dataDir,
		close: () => rm(dataDir, { recursive: true }),
	};
});
