// `npm run soak -- release`: releases a clone of the last commit to a private registry, and starts projects from it as a
// new user would.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { versionOf } from '../../../scripts/release/version.ts';
import { environmentOf, inShell, must } from '../commands.ts';
import { emptyDirectory, root } from '../consumer.ts';
import { buildahIn, makeBase, runReadOnly } from '../image.ts';
import { startInShell } from '../running.ts';
import { startRegistry, tools } from './registry.ts';

const REPOSITORY = 'https://example.com/team/flotilla';
const NOTE = 'The rehearsal has changed nothing.';
/** From an empty directory and an empty cache to a project that is tested, simulated and running. */
const BUDGET_SECONDS = 60;

const directory = emptyDirectory('release');
const clone = join(directory, 'flotilla');
const opened = new AsyncDisposableStack();
opened.defer(() => rmSync(directory, { recursive: true, force: true }));
after(() => opened.disposeAsync());
const registry = await startRegistry(opened, directory);

/** Has pnpm as a user has it: the binary itself, and outside of any `node_modules`. */
const installed = join(directory, 'bin');
mkdirSync(installed);
symlinkSync(
	join(tools, `../@pnpm/exe.${process.platform}-${process.arch}/pnpm`),
	join(installed, 'pnpm'),
);

/** Returns the environment of a user with an empty home, so that no cache keeps the packages of this run. */
function userWith(name: string, npmrc: string, node = process.execPath): NodeJS.ProcessEnv {
	const home = join(directory, name);
	mkdirSync(home);
	writeFileSync(join(home, '.npmrc'), npmrc);
	const inherited = Object.entries(environmentOf(node)).filter(
		([variable]) => !/^(?:p?npm_config_|XDG_)/i.test(variable),
	);
	const { PATH, ...others } = Object.fromEntries(inherited);
	return { ...others, HOME: home, PATH: `${PATH}${delimiter}${installed}` };
}

const publisher = {
	...userWith('publisher', registry.forPublishing),
	GIT_AUTHOR_NAME: 'Publisher',
	GIT_COMMITTER_NAME: 'Publisher',
	EMAIL: 'publisher@example.com',
};

test('without credentials, a release changes nothing', async () => {
	await must(`git clone --quiet '${fileURLToPath(root)}' flotilla`, directory);
	await must(`git checkout --quiet -B main && git remote set-url origin ${REPOSITORY}.git`, clone);
	// From the usual registry and cache, which is faster.
	await must('npm run engines -- release-tools', clone);
	const readOnly = userWith('readOnly', registry.forReading);
	const { code, output } = await inShell('npm run release', clone, readOnly);
	assert.equal(code, 1);
	assert.match(output, /has not accepted your credentials/);
	assert.equal(await must('git status --porcelain && git tag --points-at HEAD', clone), '');
});

test('one command publishes the next version, and a second run finds nothing left to do', async () => {
	writeFileSync(join(clone, '.changeset/rehearsal.md'), `---\n'flotilla': minor\n---\n\n${NOTE}\n`);
	await must(
		'git add --all && git commit --quiet --message "docs: add a changeset"',
		clone,
		publisher,
	);
	const [, version = ''] =
		/^Published (\S+)\. /m.exec(await must('npm run release', clone, publisher)) ?? [];
	const [major, minor] = versionOf(fileURLToPath(root)).split('.');
	assert.equal(version, `${major}.${Number(minor) + 1}.0`);
	assert.equal(await must('git status --porcelain && git describe', clone), `v${version}\n`);
	const changelog = readFileSync(join(clone, 'CHANGELOG.md'), 'utf8');
	assert.match(changelog, new RegExp(`^## ${version} \\([\\d-]+\\)\\n\\n- ${NOTE}$`, 'm'));
	assert.doesNotMatch(readFileSync(join(clone, 'README.md'), 'utf8'), /not on npm/);
	await must('node scripts/tidy.ts && npx biome ci && npm ci --dry-run', clone);
	assert.match(
		await must('npm run release', clone, publisher),
		/^flotilla@\S+ is published already/m,
	);
});

test('a published package names its repository, and its README links there', async () => {
	const response = await fetch(`${registry.url}@flotilla/postgres`);
	const { versions, readme } = JSON.parse(await response.text());
	const [version = ''] = Object.keys(versions);
	assert.deepEqual(versions[version].repository, {
		type: 'git',
		url: `git+${REPOSITORY}.git`,
		directory: 'packages/engines/postgres',
	});
	assert.ok(readme.includes(`](${REPOSITORY}/blob/v${version}/docs/build/databases.md)`));
	assert.doesNotMatch(readme, /\]\((?!https:)/);
});

const creating = { npm: 'npm create --yes flotilla', pnpm: 'pnpm create flotilla' };

test("the registry fetches the third-party packages once, outside of the users' time", async () => {
	for (const [manager, create] of Object.entries(creating)) {
		const first = userWith(`first-${manager}`, registry.forReading);
		await must(`${create} my-app`, first.HOME ?? '', first);
	}
});

for (const [manager, create] of Object.entries(creating)) {
	test(`a project from ${manager} is tested, simulated and running in time`, async (t) => {
		const user = userWith(manager, registry.forReading);
		const project = join(user.HOME ?? '', 'my-app');
		const startedMs = performance.now();
		assert.match(
			await must(`${create} my-app`, user.HOME ?? '', user),
			new RegExp(`  ${manager} run dev`),
		);
		assert.match(await must(`${manager} test`, project, user), /pass 3/);
		assert.match(await must(`${manager} run sim`, project, user), /20 runs[\s\S]*Nothing found/);
		await using running = startInShell(`${manager} start`, project, {
			...user,
			FLOTILLA_PORT: '0',
		});
		const [, url] = await running.says(/Health +(http:\S+)/);
		assert.equal((await fetch(url ?? '')).status, 200);
		const seconds = Math.round((performance.now() - startedMs) / 1_000);
		t.diagnostic(`${seconds} s`);
		await must(`${manager} run check`, project, user);
		assert.ok(seconds < BUDGET_SECONDS, `${seconds} s`);
	});
}

test('the image of a project builds and runs, with each package manager', {
	skip: process.getuid?.() !== 0 && 'needs root',
}, async () => {
	// The base gets the registry of its builder.
	const env = { ...buildahIn(directory), npm_config_registry: registry.url };
	await makeBase(process.execPath, directory, env);
	for (const manager of Object.keys(creating)) {
		const project = join(directory, `first-${manager}/my-app`);
		const build = `node_modules/.bin/flotilla image --tag ${manager}:1 --base localhost/base:1`;
		await must(build, project, env);
		const variables = 'FLOTILLA_HOST=127.0.0.1 FLOTILLA_PORT=0';
		await using running = await runReadOnly(`${manager}:1`, { directory, env, variables });
		const [, url] = await running.says(/Health +(http:\S+)/);
		assert.equal((await fetch(url ?? '')).status, 200);
	}
});

test('Node 24 gets a message that names the required version', async () => {
	const home = emptyDirectory('node-24');
	opened.defer(() => rmSync(home, { recursive: true, force: true }));
	const name = `node-${process.platform}-${process.arch}`;
	await must(`npm install --ignore-scripts --prefix . ${name}@24`, home);
	const user = userWith('old', registry.forReading, join(home, 'node_modules', name, 'bin/node'));
	const { code, output } = await inShell(`${creating.npm} my-app`, user.HOME ?? '', user);
	assert.equal(code, 2);
	assert.match(output, /this is Node 24\.\S+ Flotilla needs 26\.1\. Install Node 26\.1 or newer\./);
});
