import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const launcher = `${import.meta.dirname}/../../packages/flotilla/bin/flotilla.js`;

const observer = `
	import { registerHooks } from 'node:module';
	const loaded = [];
	registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) });
	process.on('exit', () => console.log(JSON.stringify(loaded)));`;

/** Runs a command, and returns the URLs of the files that it has loaded. */
function filesLoadedBy(...args: readonly string[]): readonly string[] {
	const imported = `data:text/javascript,${encodeURIComponent(observer)}`;
	const options = ['--conditions=flotilla-src', '--import', imported];
	const { stdout } = spawnSync(process.execPath, [...options, launcher, ...args], {
		encoding: 'utf8',
	});
	const urls: string[] = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
	return urls.filter((url) => url.startsWith('file:'));
}

const budgets = [
	{ args: ['--help'], last: '/cli/src/main.ts', files: 95 },
	// It has loaded all of its code when it finds no app.
	{ args: ['call', 'a.b', '--data', import.meta.dirname], last: '/call/request.ts', files: 100 },
];

for (const { args, last, files } of budgets) {
	test(`flotilla ${args[0]} loads at most ${files} files, few of them of the core`, () => {
		const loaded = filesLoadedBy(...args);
		const core = loaded.filter((url) => url.includes('/packages/flotilla/src/'));
		assert.ok(loaded.some((url) => url.endsWith(last)));
		assert.ok(core.length <= 12, core.join('\n'));
		assert.ok(loaded.length <= files, `${loaded.length} files`);
	});
}
