import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { appSourceOf, findProject, type Project } from './project.ts';

/** A directory with empty files. */
function inDirectory(files: readonly string[], use: (directory: string) => void): void {
	const directory = realpathSync(mkdtempSync(join(tmpdir(), 'project-')));
	try {
		for (const file of files) {
			mkdirSync(dirname(join(directory, file)), { recursive: true });
			writeFileSync(join(directory, file), '');
		}
		use(directory);
	} finally {
		rmSync(directory, { recursive: true });
	}
}

/** Returns the paths of a project relative to its directory. */
function shown(project: Project, directory: string): Readonly<Record<string, string | undefined>> {
	const short = (path: string | undefined) => path?.slice(directory.length + 1);
	return {
		directory: short(project.directory) || '.',
		configFile: short(project.configFile),
		module: short(project.module),
		usualModule: short(project.usualModule),
	};
}

test('a directory has its configuration, else app.ts, else src/app.ts', () => {
	inDirectory(
		['one/flotilla.config.ts', 'one/src/app.ts', 'two/app.js', 'two/src/app.ts'],
		(directory) => {
			assert.deepEqual(shown(findProject('one', directory), directory), {
				directory: 'one',
				configFile: 'one/flotilla.config.ts',
				module: undefined,
				usualModule: 'one/src/app.ts',
			});
			assert.equal(shown(findProject('two', directory), directory).usualModule, 'two/app.js');
			assert.throws(
				() => findProject('.', directory),
				/no flotilla\.config\.ts, app\.ts or src\/app\.ts/,
			);
			assert.throws(() => findProject('three', directory), /no file or directory three/);
		},
	);
});

test('without a path it is the current directory, or that of its package', () => {
	inDirectory(['package.json', 'src/app.ts', 'src/orders/place.ts'], (directory) => {
		const found = shown(findProject(undefined, join(directory, 'src/orders')), directory);
		assert.equal(found.usualModule, 'src/app.ts');
		assert.equal(found.directory, '.');
		assert.throws(() => findProject('.', join(directory, 'src/orders')), /There is no/);
	});
});

test('a module belongs to the nearest configuration or package, whose app it replaces', () => {
	inDirectory(
		['package.json', 'shop/flotilla.config.mjs', 'shop/src/other.ts', 'lib/a.ts'],
		(directory) => {
			assert.deepEqual(shown(findProject('shop/src/other.ts', directory), directory), {
				directory: 'shop',
				configFile: 'shop/flotilla.config.mjs',
				module: 'shop/src/other.ts',
				usualModule: undefined,
			});
			assert.equal(shown(findProject('lib/a.ts', directory), directory).directory, '.');
			const byConfig = shown(findProject('shop/flotilla.config.mjs', directory), directory);
			assert.equal(byConfig.module, undefined);
			assert.equal(byConfig.configFile, 'shop/flotilla.config.mjs');
		},
	);
});

test('the module that was typed comes first, then the configured one, then the usual one', () => {
	const project = { directory: '/a', configFile: undefined, module: '/m', usualModule: '/u' };
	assert.equal(appSourceOf(project, '/c'), '/m');
	assert.equal(appSourceOf({ ...project, module: undefined }, '/c'), '/c');
	assert.equal(appSourceOf({ ...project, module: undefined }, undefined), '/u');
	const none = { ...project, module: undefined, usualModule: undefined };
	assert.throws(() => appSourceOf(none, undefined), /names no app/);
});
