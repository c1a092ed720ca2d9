import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
	cpSync,
	existsSync,
	mkdtempDisposableSync,
	realpathSync,
	renameSync,
	truncateSync,
	utimesSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { writeFiles } from './typescript/project.ts';

const CACHE = 'app/node_modules/.cache/flotilla';
const SIZE_MAX_BYTES = 100_000_000;

/** Installs the launcher in `app`, with commands that print where they and their threads cache. */
function install() {
	const directory = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'launcher-'));
	const at = (path: string): string => join(directory.path, path);
	const bin = new URL('../../packages/flotilla/bin', import.meta.url);
	cpSync(bin, at('app/node_modules/flotilla/bin'), { recursive: true });
	writeFiles(at('app/node_modules'), {
		'flotilla/package.json': '{ "type": "module" }',
		'@flotilla/cli/package.json': '{ "type": "module", "exports": "./main.js" }',
		'@flotilla/cli/main.js': `import { getCompileCacheDir } from 'node:module';
			export const main = () => console.log(JSON.stringify([getCompileCacheDir(), process.env.NODE_COMPILE_CACHE]));`,
	});
	const start = (variables: NodeJS.ProcessEnv = {}, project = 'app'): string => {
		const launcher = at(`${project}/node_modules/flotilla/bin/flotilla.js`);
		const env = { TMPDIR: at('tmp'), ...variables };
		const output = execFileSync(process.execPath, [launcher], { env, encoding: 'utf8' });
		const [ofVersion, inherited] = JSON.parse(output);
		assert.equal(inherited, dirname(ofVersion), 'children share the cache and nest no other in it');
		return inherited;
	};
	return { at, start, [Symbol.dispose]: directory.remove };
}

test('the compile cache is in the project, so that no checkout leaves one behind', () => {
	using project = install();
	assert.equal(project.start(), project.at(CACHE));
	assert.equal(existsSync(project.at('tmp')), false);
});

test('the daily check empties a compile cache that is past its limit, unless the user has chosen it', () => {
	using project = install();
	const { at, start } = project;
	const survives = (sizeBytes: number, variables?: NodeJS.ProcessEnv): boolean => {
		writeFiles(at(CACHE), { 'old/entry': '' });
		truncateSync(at(`${CACHE}/old/entry`), sizeBytes);
		utimesSync(at(`${CACHE}/origin`), 0, 0);
		start(variables);
		return existsSync(at(`${CACHE}/old/entry`));
	};
	start();
	assert.equal(survives(SIZE_MAX_BYTES - 100_000), true);
	assert.equal(survives(SIZE_MAX_BYTES + 1, { NODE_COMPILE_CACHE: at(CACHE) }), true);
	assert.equal(survives(SIZE_MAX_BYTES + 1), false);
});

test('a compile cache is emptied when its project has moved', () => {
	using project = install();
	const { at, start } = project;
	writeFiles(start(), { entry: '' });
	renameSync(at('app'), at('moved'));
	assert.equal(existsSync(join(start({}, 'moved'), 'entry')), false);
});

test("a project that cannot be written to uses Node's directory, and deletes nothing there", () => {
	using project = install();
	const { at, start } = project;
	// Permissions would not stop root.
	writeFiles(at('.'), { 'app/node_modules/.cache': '', 'tmp/node-compile-cache/other': '' });
	assert.equal(start(), at('tmp/node-compile-cache'));
	assert.equal(existsSync(at('tmp/node-compile-cache/other')), true);
});
