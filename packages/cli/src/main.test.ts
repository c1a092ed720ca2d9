import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ended, flotilla, startWith } from './sim/testing-command.ts';

test('a misspelt command or option gets a suggestion', async () => {
	const [command, option] = await Promise.all([
		flotilla('/', 'cal'),
		flotilla('/', 'run', '--prot', '1'),
	]);
	assert.equal(command.code, 2);
	assert.match(command.stderr, /unknown command 'cal'\n\(Did you mean call\?\)/);
	assert.equal(option.code, 2);
	assert.match(option.stderr, /unknown option '--prot'\n\(Did you mean --port\?\)/);
});

/** Prints the path of each loaded file to standard error. */
const REPORTER = `data:text/javascript,${encodeURIComponent(`
	import { registerHooks } from 'node:module';
	registerHooks({ load(url, context, next) { console.error(url); return next(url, context); } });`)}`;

test('a command that explains or helps loads neither simulator, nor checkers, nor gateway', async () => {
	for (const args of [['explain', 'FLOTILLA_LOCKED'], ['--help'], ['run', '--help']]) {
		const variables = { NODE_OPTIONS: `--import ${REPORTER}` };
		const { code, stderr } = await ended(startWith({ cwd: '/', variables }, ...args));
		assert.equal(code, 0, stderr);
		const loaded = stderr.split('\n');
		assert.ok(loaded.some((url) => url.includes('/packages/cli/src/main.ts')));
		const heavy = loaded.filter((url) => {
			return /\/packages\/(simulator|checkers|gateway)\/|\/(find-my-way|pino|undici)\//.test(url);
		});
		assert.deepEqual(heavy, [], args.join(' '));
	}
});
