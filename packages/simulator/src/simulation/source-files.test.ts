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
writeFileSync(join(directory, 'env'), 'FLOTILLA_TEST_FROM_FILE=1');
let apps = 0;

/** @param top The top of the module, which defines `sql`. @param start Runs when the service starts. */
function run(top: string, start = '') {
	const file = join(directory, `${++apps}.ts`);
	writeFileSync(
		file,
		`import assert from 'node:assert/strict';
		import fs, { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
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

const inProcess = "(await import('node:os')).hostname().startsWith('rows-')";

const ways = {
	readFileSync: reading,
	'readdirSync and existsSync':
		"const sql = existsSync(path) && readFileSync(path + readdirSync(path)[0], 'utf8');",
	'readFile and readdir': "const sql = await readFile(path + (await readdir(path))[0], 'utf8');",
	statSync: `${reading} if (!statSync(path).isDirectory()) throw new Error('It is one.');`,
	'lstatSync, realpathSync and accessSync': `${reading} fs.accessSync(fs.realpathSync(path)); assert.ok(fs.lstatSync(path).isDirectory());`,
	'stat, realpath and access': `${reading} await fs.promises.access(await fs.promises.realpath(path)); assert.ok((await fs.promises.stat(path)).isDirectory());`,
	globSync: `${reading} assert.deepEqual(fs.globSync(['*.sql'], { cwd: path }), ['rows.sql']);`,
	glob: `${reading} assert.deepEqual(await Array.fromAsync(fs.promises.glob('*.sql', { cwd: path })), ['rows.sql']);`,
	loadEnvFile: `${reading} process.loadEnvFile(path + '../env'); assert.ok(process.env.FLOTILLA_TEST_FROM_FILE);`,
	'a relative path that only looks like a device': `${reading} existsSync('dev/rows.sql');`,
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
	for (const access of [
		"writeFileSync(path + 'new', '')",
		"readFileSync(path + 'new', { flag: 'a+' })",
		"readFileSync('/proc/sys/kernel/random/uuid')",
		"await readFile(new URL('file:///dev/null'))",
		"fs.globSync('*', { cwd: '/proc' })",
		"fs.globSync(['/proc/*'])",
		"readdirSync('/proc')",
	]) {
		const { failures } = await run(`${reading} if (${inProcess}) ${access};`)();
		assert.equal(failures[0]?.kind, 'escape');
		assert.ok(!existsSync(join(directory, 'sql/new')));
	}
});

test('the times of a file are the same in every checkout', async () => {
	const check = `for (const stats of [statSync(path), fs.lstatSync(path, { bigint: true }), await fs.promises.stat(path)])
		for (const name in stats) if (name.includes('time')) assert.equal(Number(stats[name]?.epochMilliseconds ?? stats[name]), 0, name);
		assert.equal(statSync(path + 'none', { throwIfNoEntry: false }), undefined);`;
	const { failures } = await run(`${reading} if (${inProcess}) { ${check} }`)();
	assert.deepEqual(failures, []);
});

test('a stream at the top of a module is an escape, which says how to read instead', async () => {
	const { failures } = await run(`${reading} if (${inProcess}) fs.createReadStream(path);`)();
	assert.match(failures[0]?.message ?? '', /with readFileSync and not with a stream/);
});

test('a process may not add variables from a file to the environment of all machines', async () => {
	writeFileSync(join(directory, 'late'), 'FLOTILLA_TEST_LATE=1');
	const load = "process.loadEnvFile(path + '../late');";
	for (const once of [run(reading, load), run(`${reading} if (${inProcess}) ${load}`)])
		assert.match((await once()).failures[0]?.message ?? '', /Pass settings as arguments/);
	assert.equal(process.env.FLOTILLA_TEST_LATE, undefined);
});
