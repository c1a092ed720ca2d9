// `npm run pack`: every published package as a tarball in .flotilla/packages, checked by publint, with an
// index.json of their names. Equal sources give equal bytes, so lock files that name a
// tarball stay valid.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { isStale, type Package, publishedPackages, removeLeftovers } from './pack/package-files.ts';

/** Ten times as long as a build from nothing takes. */
const TURN_MS = 5 * 60_000;

const root = fileURLToPath(new URL('..', import.meta.url));
const directory = join(root, '.flotilla/packages');

function npm(...args: readonly string[]): void {
	const { status, error } = spawnSync('npm', args, {
		cwd: root,
		// The compiler complains on standard output, which belongs to the result.
		stdio: ['ignore', process.stderr, process.stderr],
		shell: process.platform === 'win32',
	});
	if (status !== 0) throw new Error(`npm ${args.join(' ')} failed: ${error?.message ?? status}`);
}

/** Rejects a package that would surprise its users. */
async function lint({ name, file }: Package, place: string): Promise<void> {
	const { buffer: tarball } = new Uint8Array(readFileSync(join(place, file)));
	const { messages, pkg } = await publint({ strict: true, pack: { tarball } });
	const complaints = messages.map((message) => formatMessage(message, pkg, { color: false }));
	if (complaints.length > 0) throw new Error(`publint about ${name}: ${complaints.join('\n  ')}`);
}

async function main(): Promise<string> {
	const packages = publishedPackages(root);
	const projects = packages.map((one) => relative(root, one.directory));
	// Projects compile in parallel already, and further checkers would repeat much of each other's work.
	npm('run', '--silent', 'build', '--', ...projects, '--checkers', '1');
	for (const one of packages) removeLeftovers(one);
	const stale = packages.filter((one) => isStale(one, join(directory, one.file)));
	// Somebody may be installing from the directory, so a new tarball takes its place as a whole.
	using packing = mkdtempDisposableSync(join(root, '.flotilla/packing-'));
	const beside = packing.path;
	const workspaces = stale.flatMap(({ name }) => ['--workspace', name]);
	// Relative, because the shell on Windows would split a path with a space.
	const options = ['--ignore-scripts', '--silent', '--pack-destination', relative(root, beside)];
	if (stale.length > 0) npm('pack', ...options, ...workspaces);
	await Promise.all(stale.map((one) => lint(one, beside)));
	for (const { file } of stale) renameSync(join(beside, file), join(directory, file));
	const index = packages.map(({ name, file, needs }) => [name, { file, needs }]);
	writeFileSync(join(beside, 'index.json'), JSON.stringify(Object.fromEntries(index), null, '\t'));
	renameSync(join(beside, 'index.json'), join(directory, 'index.json'));
	return `${packages.length} packages in .flotilla/packages, ${stale.length} of them new`;
}

mkdirSync(directory, { recursive: true });
// A command must not pack what another one is compiling. SQLite releases the lock of a process that died.
const turn = new DatabaseSync(join(directory, 'lock'), { timeout: TURN_MS });
try {
	turn.exec('begin exclusive');
	console.log(await main());
} catch (error) {
	console.error(`pack: ${(error as Error).message}`);
	process.exitCode = 1;
} finally {
	turn.close();
}
