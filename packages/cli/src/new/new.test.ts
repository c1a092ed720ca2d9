import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { flotilla } from '../sim/testing-command.ts';
import { manifestText, OTHERS, PLATFORM, pnpmSettingsText } from './manifest.ts';
import { ORMS, type OrmName } from './orms.ts';
import { findProjectDirectory } from './project-directory.ts';
import { projectFiles } from './template.ts';

const repository = JSON.parse(
	readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8'),
);

async function inEmptyDirectory(use: (directory: string) => Promise<void> | void): Promise<void> {
	const directory = mkdtempSync(join(tmpdir(), 'new-'));
	try {
		await use(directory);
	} finally {
		rmSync(directory, { recursive: true });
	}
}

test('a directory that cannot hold an app is rejected before anything is packed or written', async () => {
	await inEmptyDirectory(async (directory) => {
		mkdirSync(join(directory, 'full'));
		writeFileSync(join(directory, 'full/notes.txt'), 'mine');
		writeFileSync(join(directory, 'file'), '');
		const rejections: readonly (readonly [path: string, says: RegExp])[] = [
			['My_App', /'My_App' cannot be one.* Take my-app, for example\./],
			['42', /'42' cannot be one: 1 to 40 of a-z, 0-9 and -, starting with a letter\.\n/],
			['zod', /it depends on the package of that name/],
			['full', /full is not empty: there is notes\.txt\. Nothing was written\./],
			['file', /file is a file/],
		];
		for (const [path, says] of rejections) {
			const { code, stdout, stderr } = await flotilla(directory, 'new', path);
			assert.equal(code, 2, path);
			assert.match(stderr, says);
			assert.equal(stdout, '');
		}
		assert.deepEqual(readdirSync(directory).sort(), ['file', 'full']);
		assert.deepEqual(readdirSync(join(directory, 'full')), ['notes.txt']);
	});
});

test('a directory that is empty, or has nothing but its repository, is taken', async () => {
	await inEmptyDirectory((directory) => {
		mkdirSync(join(directory, 'mine/.git'), { recursive: true });
		assert.deepEqual(findProjectDirectory(join(directory, 'mine')), {
			directory: join(directory, 'mine'),
			name: 'mine',
		});
		assert.equal(findProjectDirectory(join(directory, 'not-there-yet')).name, 'not-there-yet');
	});
});

test('a project is wholly called by its name, and hides what is to be hidden', () => {
	const files = projectFiles('orders', { hasVendor: true, database: 'sqlite' });
	for (const [path, text] of files) assert.doesNotMatch(text, /my-app/, path);
	assert.match(files.get('src/app.ts') ?? '', /export default app\('orders', \[cards\]\);/);
	const others = [
		'.gitignore',
		'.dockerignore',
		'.vscode/launch.json',
		'Dockerfile',
		'tsconfig.json',
	];
	for (const path of others) assert.ok(files.has(path), path);
});

test('an image brings the tarballs along, where there are any', () => {
	assert.match(
		projectFiles('a', { hasVendor: true, database: 'sqlite' }).get('Dockerfile') ?? '',
		/^COPY vendor \.\/vendor$/m,
	);
	for (const [path, text] of projectFiles('a', { hasVendor: false, database: 'sqlite' }))
		assert.doesNotMatch(text, /vendor/, path);
});

test('a project of pnpm builds its image from the lockfile of pnpm', () => {
	const files = projectFiles('a', { hasVendor: false, manager: 'pnpm' });
	assert.match(files.get('Dockerfile') ?? '', /^COPY package\.json pnpm-\*\.yaml \.\/$/m);
	assert.match(files.get('.dockerignore') ?? '', /^!pnpm-\*\.yaml$/m);
	for (const path of ['README.md', 'Dockerfile']) {
		assert.doesNotMatch(files.get(path) ?? '', /package-lock|\bnpm (?:ci|run|test)/, path);
	}
});

test('a project denies the install scripts of its query library, at which pnpm would fail', () => {
	assert.equal(pnpmSettingsText({}, 'kysely'), '');
	assert.deepEqual(parse(pnpmSettingsText({ flotilla: 'file:a.tgz' }, 'drizzle')), {
		overrides: { flotilla: 'file:a.tgz' },
		allowBuilds: { esbuild: false },
	});
	const lockfile = new URL(
		'../../../../tests/features/orm/peers/package-lock.json',
		import.meta.url,
	);
	const { packages } = JSON.parse(readFileSync(lockfile, 'utf8'));
	assert.deepEqual(
		Object.keys(parse(pnpmSettingsText({}, 'prisma')).allowBuilds).map(
			(name) => `node_modules/${name}`,
		),
		Object.keys(packages).filter((path) => packages[path].hasInstallScript),
	);
});

test('a new project has the versions that this repository is tested with', () => {
	const { dependencies, devDependencies } = OTHERS;
	const { zod, typescript } = repository.devDependencies;
	assert.equal(dependencies.zod, zod);
	assert.equal(devDependencies.typescript, `^${typescript}`);
});

test('production installs the server, and neither the command line nor the simulator', () => {
	const platform = Object.fromEntries(PLATFORM.map((name) => [name, '0.1.0']));
	const manifest = JSON.parse(manifestText({ name: 'orders', platform }));
	assert.deepEqual(Object.keys(manifest.dependencies), [
		'@flotilla/loader',
		'@flotilla/server',
		'flotilla',
		'zod',
	]);
	assert.equal(manifest.devDependencies['@flotilla/cli'], '0.1.0');
});

test('a project on PostgreSQL names its server and says how to start one', () => {
	const files = projectFiles('a', { hasVendor: true, database: 'postgres' });
	const config = files.get('flotilla.config.ts') ?? '';
	assert.match(config, /^\tport: 8080,\n\t\/\/ .*\n\tdatabases: 'postgres:\/\/[^']+',$/m);
	const page = files.get('README.md') ?? '';
	assert.match(page, /docker run .* postgres:\d+/);
	assert.doesNotMatch(page, /The data is in/);
});

test('a project with a query library has the versions that its adapter supports', () => {
	const adapter = new URL('../../../orm/package.json', import.meta.url);
	const { peerDependencies } = JSON.parse(readFileSync(adapter, 'utf8'));
	const wanted = Object.assign({}, ...Object.values(ORMS).map(({ dependencies }) => dependencies));
	for (const [name, ranges] of Object.entries<string>(peerDependencies))
		assert.ok(ranges.split(' || ').includes(wanted[name]), `${name} ${wanted[name]}`);
});

test('the page of a project with a query library proposes a bug in its own code', () => {
	for (const orm of Object.keys(ORMS) as OrmName[]) {
		const files = projectFiles('a', { hasVendor: true, orm });
		const [, guard = ''] = /remove `([^`]+)` from `pay`/.exec(files.get('README.md') ?? '') ?? [];
		assert.equal(files.get('src/app.ts')?.split(guard).length, 2, orm);
	}
});

test('a query library is rejected together with SQLite', () =>
	inEmptyDirectory(async (directory) => {
		const options = ['--orm', 'kysely', '--database', 'sqlite'];
		const { code, stderr } = await flotilla(directory, 'new', 'a', ...options);
		assert.equal(code, 2);
		assert.match(stderr, /is written for PostgreSQL/);
		assert.deepEqual(readdirSync(directory), []);
	}));
