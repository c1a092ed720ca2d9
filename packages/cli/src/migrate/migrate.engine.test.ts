import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;
const name = `m${randomBytes(4).toString('hex')}`;

/** Two services with one table each and, if given, a second migration. They must not be started. */
const appWith = (...second: readonly string[]): string => `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
export default app('${name}', ['a', 'b'].map((name, at) => {
	const migrations = ['create table t (x text, y text)', ${JSON.stringify(second)}[at] ?? []].flat().map((sql, n) => ({ name: 'step-' + n, sql }));
	return service(contract(name, { version: 1 }), { migrations, settings: z.object({ key: z.string() }) }, () => process.exit(9));
}));`;

const ADD = 'alter table t add column z text';
const FILES = {
	'app.ts': appWith(),
	'broken.ts': appWith(ADD, 'alter table missing add column z text'),
	'new.ts': appWith(ADD, 'alter table t drop column y'),
};

test('the setting databases may be an async function', { skip: url === undefined }, () => {
	const config = `export default { databases: async () => ${JSON.stringify(url)} };`;
	const files = { 'app.ts': appWith().replace(name, `${name}f`), 'flotilla.config.ts': config };
	return inDirectory(files, async (directory) => {
		assert.match((await flotilla(directory, 'migrate')).stdout, /\d+ migrations ran/);
		const { stdout } = await flotilla(directory, 'migrate', '--database', `${url}`);
		assert.equal(stdout, 'All databases are up to date.\n');
	});
});

for (const [engine, args, skip] of [
	['SQLite', ['--data', 'data'], false],
	['PostgreSQL', ['--database', `${url}`], url === undefined && 'FLOTILLA_POSTGRES_URL is not set'],
] as const) {
	test(
		`a failed migration leaves all databases unchanged, and so does a check, on ${engine}`,
		{ skip },
		() =>
			inDirectory(FILES, async (directory) => {
				const migrate = async (code: number, ...own: readonly string[]): Promise<string> => {
					const ended = await flotilla(directory, 'migrate', ...own, ...args);
					assert.equal(ended.code, code, ended.stderr);
					return ended.stdout + ended.stderr;
				};
				await migrate(0, '--check');
				assert.ok(!existsSync(join(directory, 'data')));
				assert.match(await migrate(0), /^b +step-0$/m);
				assert.match(await migrate(1, 'broken.ts'), /'step-1' of 'b' was rejected/);
				const pending = 'a  step-1\nb  step-1  older versions do not start after it\n2 migrations';
				assert.equal(await migrate(0, 'new.ts', '--check'), `${pending} would run.\n`);
				assert.equal(await migrate(0, 'new.ts'), `${pending} ran.\n`);
				assert.match(await migrate(1, '--check'), /FLOTILLA_MIGRATION_CHANGED/);
			}),
	);
}
