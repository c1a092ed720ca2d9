import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type EngineUnderTest, serviceSuite } from '@flotilla/conformance';
import connect from 'postgres';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;

if (server === undefined) {
	test('services on PostgreSQL', { skip: 'FLOTILLA_POSTGRES_URL is not set' }, () => {});
} else {
	serviceSuite('PostgreSQL', () => open(server));
	if (process.env.FLOTILLA_FULL)
		serviceSuite('PostgreSQL without group commit', async () => {
			const engine = await open(server);
			const { databases } = engine;
			const openWith = databases.open.bind(databases);
			databases.open = (name, options) =>
				openWith(name, { ...options, declaration: { ...options.declaration, groupCommit: false } });
			return engine;
		});
}

/** Uses schemas, because they are faster to create than databases. */
async function open(url: string): Promise<EngineUnderTest> {
	const prefix = `services_${randomUUID().slice(0, 8)}_`;
	const dataDir = await mkdtemp(join(tmpdir(), 'flotilla-services-'));
	return {
		databases: postgres({ url, layout: 'schema', prefix }),
		dataDir,
		async close() {
			await rm(dataDir, { recursive: true });
			const admin = connect(url, { max: 1, onnotice: () => {} });
			const schemas = await admin`
				select nspname as name from pg_namespace where starts_with(nspname, ${prefix})`;
			for (const { name } of schemas) await admin.unsafe(`drop schema "${name}" cascade`);
			await admin.end();
		},
	};
}
