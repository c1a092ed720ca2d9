import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { simulate } from './simulate.ts';

const directory = mkdtempSync(join(import.meta.dirname, '.app-'));
after(() => rmSync(directory, { recursive: true }));
mkdirSync(join(directory, 'sql'));
writeFileSync(join(directory, 'sql/rows.sql'), 'create table rows (id text primary key)');
let apps = 0;

/** @param top The top of the module, which defines `sql`. @param start Runs when the service starts. */
function run(top: string, start = '') {
	const file = join(directory, `${++apps}.ts`);
	writeFileSync(
		file,
		`import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
		import { readdir, readFile } from 'node:fs/promises';
		import { app, contract, service } from 'flotilla';
		const path = import.meta.dirname + '/sql/';
		${top}
		const Rows = contract('rows', { version: 1, commands: { add: {} } });
		export default app('rows', [service(Rows, { migrations: [{ name: '0001', sql }] }, () => ({
			commands: { add: () => {} },
			start: async () => { ${start} },
		}))]);`,
	);
	return () =>
		simulate(pathToFileURL(file).href, { seed: 1, instances: 2, faults: 'none' }, async (world) => {
			assert.deepEqual(world.rows('rows')`select id from rows`, []);
		});
}

const reading = "const sql = readFileSync(new URL('sql/rows.sql', import.meta.url), 'utf8');";

const ways = {
	readFileSync: reading,
	'readdirSync and existsSync':
		"const sql = existsSync(path) && readFileSync(path + readdirSync(path)[0], 'utf8');",
	'readFile and readdir': "const sql = await readFile(path + (await readdir(path))[0], 'utf8');",
	statSync: `${reading} if (!statSync(path).isDirectory()) throw new Error('It is one.');`,
	'a file that may be missing': `${reading} await readFile(path + 'none').catch(() => {});`,
};

for (const [way, top] of Object.entries(ways)) {
	test(`the top of a module may read files: ${way}`, async () => {
		const once = run(top);
		const [first, second] = [await once(), await once()];
		assert.deepEqual(first.failures, []);
		assert.equal(second.traceHash, first.traceHash);
	});
}

test('a service that reads a file later is an escape, which says where to read it', async () => {
	const { failures } = await run(reading, "readFileSync(path + 'rows.sql');")();
	assert.match(failures[0]?.message ?? '', /FLOTILLA_SIM_ESCAPE.*at the top of a module/);
});

test('a process may neither write a file nor read a device while it loads', async () => {
	const inProcess = "(await import('node:os')).hostname().startsWith('rows-')";
	for (const access of [
		"writeFileSync(path + 'new', '')",
		"readFileSync(path + 'new', { flag: 'a+' })",
		"readFileSync('/proc/sys/kernel/random/uuid')",
		"await readFile(new URL('file:///dev/null'))",
	]) {
		const { failures } = await run(`${reading} if (${inProcess}) ${access};`)();
		assert.equal(failures[0]?.kind, 'escape');
		assert.ok(!existsSync(join(directory, 'sql/new')));
	}
});
