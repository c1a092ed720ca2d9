import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { fencesOf, fileOf } from '../docs/fences.ts';
import { must } from './commands.ts';
import { installAll, type PackedPackages, pack, root } from './consumer.ts';

let packages: PackedPackages = {};
let directory = '';

before(async () => {
	packages = await pack();
	directory = await installAll(packages);
});

after(() => {
	if (directory !== '') rmSync(directory, { recursive: true, force: true });
});

const installedIn = (name: string): string => join(directory, 'node_modules', name);

/** Returns all entry points: `flotilla`, `flotilla/run`, and so on. */
function entries(): string[] {
	return Object.keys(packages).flatMap((name) => {
		const manifest = JSON.parse(readFileSync(join(installedIn(name), 'package.json'), 'utf8'));
		return Object.keys(manifest.exports ?? {}).map((entry) => `${name}${entry.slice(1)}`);
	});
}

/** Writes the examples of a page into separate files. @returns The paths of those to run. */
function writeExamples(page: URL, below: string): string[] {
	const runnable: string[] = [];
	const fences = fencesOf(page).filter(({ language }) => language === 'ts');
	for (const [number, fence] of fences.entries()) {
		const path = join(directory, below, fileOf(fence) ?? `example-${number}.ts`);
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, fence.code);
		if (fence.words.includes('run')) runnable.push(path);
	}
	return runnable;
}

function readmes(): [name: string, page: URL][] {
	return Object.keys(packages).map((name) => [
		name,
		pathToFileURL(join(installedIn(name), 'README.md')),
	]);
}

test('every workspace that is not private is packed', () => {
	assert.deepEqual(Object.keys(packages).sort(), [
		'@flotilla/ai',
		'@flotilla/api-page',
		'@flotilla/better-auth',
		'@flotilla/checkers',
		'@flotilla/cli',
		'@flotilla/conformance',
		'@flotilla/console',
		'@flotilla/etcd',
		'@flotilla/gateway',
		'@flotilla/http',
		'@flotilla/loader',
		'@flotilla/mesh',
		'@flotilla/nats',
		'@flotilla/opentelemetry',
		'@flotilla/orm',
		'@flotilla/pglite',
		'@flotilla/postgres',
		'@flotilla/protocols',
		'@flotilla/rabbitmq',
		'@flotilla/react',
		'@flotilla/redis',
		'@flotilla/server',
		'@flotilla/simulator',
		'@flotilla/webhooks',
		'@flotilla/zookeeper',
		'create-flotilla',
		'flotilla',
	]);
});

test('installed packages have a licence, a README, and no tests or temporary files', () => {
	const licence = readFileSync(new URL('LICENSE', root), 'utf8');
	for (const name of Object.keys(packages)) {
		const files = globSync('**/*', { cwd: installedIn(name) });
		// The tests of a template are part of the package, because new projects get them.
		const own = files.filter((path) => !path.startsWith('templates/'));
		const strange = own.filter((path) => /\.test\.|\/testing-|\.tsbuildinfo$|\/\./.test(path));
		assert.deepEqual(strange, [], name);
		assert.equal(readFileSync(join(installedIn(name), 'LICENSE'), 'utf8'), licence, name);
		assert.ok(files.includes('README.md'), name);
	}
});

test('every source map leads to a source that is there', () => {
	for (const name of Object.keys(packages).filter((one) => one !== 'create-flotilla')) {
		const maps = globSync('dist/**/*.map', { cwd: installedIn(name) });
		assert.ok(maps.length > 0, name);
		for (const map of maps) {
			const path = join(installedIn(name), map);
			const { sources } = JSON.parse(readFileSync(path, 'utf8'));
			for (const source of sources) readFileSync(join(dirname(path), source));
		}
	}
});

test('every entry can be imported', async () => {
	const names = entries();
	assert.ok(names.length >= 11, names.join());
	const example = `for (const name of ${JSON.stringify(names)}) {
		const all = Object.keys(await import(name));
		// That entry is imported for its effect.
		if (all.length === 0 && name !== '@flotilla/loader/register') throw new Error(name + ' exports nothing');
	}`;
	writeFileSync(join(directory, 'imports.mjs'), example);
	await must('node imports.mjs', directory);
});

test("the example of each package's page runs", async () => {
	for (const [name, page] of readmes()) {
		for (const example of writeExamples(page, `pages/${name}`)) {
			await must(`node ${relative(directory, example)}`, directory);
		}
	}
});

test('the commands run', async () => {
	assert.match(await must('npx flotilla --help', directory), /Usage: flotilla COMMAND/);
	assert.match(await must('npx flotilla explain tx-nested', directory), /^FLOTILLA_TX_NESTED/m);
	const simulation = `
		import { simulation } from '@flotilla/simulator';
		import { Counter } from './app.ts';
		export default simulation('counting', import.meta.resolve('./app.ts'), {}, async (world) => {
			const { increment } = world.client(Counter);
			for (const idempotencyKey of ['a', 'b']) {
				await world.retry(() => increment(undefined, { idempotencyKey }));
			}
			world.eventually('each counts once', () => world.rows('counter')\`select sum from counter\`[0]?.sum === 2);
		});`;
	writeExamples(pathToFileURL(join(installedIn('@flotilla/simulator'), 'README.md')), 'sim');
	writeFileSync(join(directory, 'sim/counting.sim.ts'), simulation);
	assert.match(await must('npx flotilla sim sim --seeds 3 --jobs 1', directory), /Nothing found/);
});

test('a project that a command from tarballs makes brings along all that it needs', async () => {
	const made = await must('npx flotilla new made/orders --no-install --json', directory);
	const { packages: source, isInstalled, files } = JSON.parse(made);
	assert.deepEqual({ source, isInstalled }, { source: 'vendor', isInstalled: false });
	assert.ok(files.includes('src/app.sim.ts') && files.includes('.gitignore'), files.join());
	const project = join(directory, 'made/orders');
	const { dependencies } = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'));
	assert.match(dependencies.flotilla, /^file:vendor\/flotilla-.*\.tgz$/);
	assert.match(readFileSync(join(project, 'Dockerfile'), 'utf8'), /vendor/);
	const overrides = readFileSync(join(project, 'pnpm-workspace.yaml'), 'utf8');
	assert.match(overrides, /^ {2}'@flotilla\/api-page': file:vendor\/flotilla-api-page-.*\.tgz$/m);
	// This fails if a tarball is missing. The project then finds the same packages, unpacked, above it.
	await must('npm install --package-lock-only --prefer-offline --no-audit --no-fund', project);
	assert.match(await must('npm test', project), /pass [1-9]/);
});

/** The commands of the compilers by their package names here, and their ways to resolve modules. */
const COMPILERS = { typescript: 'tsc --checkers 1', 'typescript-5': 'tsc' };
const RESOLUTIONS = { NodeNext: 'NodeNext', Bundler: 'Preserve' };

const STRICT = {
	strict: true,
	exactOptionalPropertyTypes: true,
	noUncheckedIndexedAccess: true,
	verbatimModuleSyntax: true,
	allowImportingTsExtensions: true,
	noEmit: true,
	target: 'ES2024',
	types: ['node'],
	// Otherwise errors in our own declarations would stay hidden.
	skipLibCheck: false,
	skipDefaultLibCheck: true,
};

for (const [compiler, tsc] of Object.entries(COMPILERS)) {
	for (const [moduleResolution, module] of Object.entries(RESOLUTIONS)) {
		test(`types check with ${compiler} and ${moduleResolution}`, async () => {
			const below = `types-${compiler}-${moduleResolution}`;
			writeExamples(new URL('README.md', root), `${below}/readme`);
			for (const [name, page] of readmes()) writeExamples(page, `${below}/${name}`);
			// The declarations of drizzle-orm and of ai compile only with `skipLibCheck`.
			const checked = entries().filter((name) => !/^@flotilla\/(?:orm\/drizzle|ai$)/.test(name));
			const all = checked.map((name, number) => `export * as e${number} from '${name}';`);
			writeFileSync(join(directory, below, 'entries.ts'), all.join('\n'));
			// The declarations of Better Auth name a module of Bun.
			writeFileSync(
				join(directory, below, 'bun.d.ts'),
				"declare module 'bun:sqlite' { class Database {} }",
			);
			// If our types were missing, everything would compile.
			const wrong = `
				import { contract } from 'flotilla';
				import { run } from 'flotilla/run';
				import { z } from 'zod';
				const A = contract('a', { version: 1, queries: { get: { input: z.object({ id: z.string() }) } } });
				declare const fleet: Awaited<ReturnType<typeof run>>;
				// @ts-expect-error An id is a string.
				void fleet.client(A).get({ id: 1 });
				// @ts-expect-error There is no such query.
				void fleet.client(A).got({ id: 'a' });`;
			writeFileSync(join(directory, below, 'wrong.ts'), wrong);
			// The older compiler is slow, so without `--full` it checks our declarations only with the stricter resolution.
			const skipLibCheck =
				!process.env.FLOTILLA_FULL && compiler === 'typescript-5' && moduleResolution === 'Bundler';
			const compilerOptions = { ...STRICT, module, moduleResolution, skipLibCheck };
			const config = { compilerOptions, include: ['**/*.ts'] };
			writeFileSync(join(directory, below, 'tsconfig.json'), JSON.stringify(config));
			await must(`node node_modules/${compiler}/bin/${tsc} -p ${below} --pretty false`, directory);
		});
	}
}

test('contracts and clients compile for a browser, without the types of Node', async () => {
	const below = join(directory, 'browser');
	mkdirSync(below);
	const lines = "export * from 'flotilla';\nexport * as client from 'flotilla/client';\n";
	writeFileSync(join(below, 'index.ts'), lines);
	const compilerOptions = { ...STRICT, module: 'Preserve', types: [], lib: ['ES2022', 'DOM'] };
	// The directory has only the dependencies of `flotilla` itself, so no import works by chance.
	const files = [join(below, 'index.ts')];
	writeFileSync(join(below, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
	const traced = await must(`npx tsc -p browser --listFilesOnly`, directory);
	assert.doesNotMatch(traced, /@types\/node/);
	await must('npx tsc -p browser', directory);
});

test('the packages bring no install script', () => {
	const lock = JSON.parse(readFileSync(join(directory, 'package-lock.json'), 'utf8'));
	const scripted = Object.entries<{ hasInstallScript?: boolean }>(lock.packages)
		.filter(([, { hasInstallScript }]) => hasInstallScript === true)
		.map(([path]) => path);
	assert.deepEqual(scripted, []);
});
