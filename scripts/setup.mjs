// Every npm script starts here: brings node_modules in line with package-lock.json, then runs the
// command, if there is one.
//
//   node scripts/setup.mjs [--pages] [--benchmarks] [COMMAND ARGS...]
//
//   --pages        also bundles the browser pages whose sources have changed
//   --benchmarks   also installs benchmarks/package-lock.json (NestJS, Moleculer)
//
// It has no dependencies, and prints nothing when nothing is to do.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { runCommand } from './run-command.mjs';

const OLDEST_NODE = '26.1';
const POLL_MS = 200;
const FLAGS = ['--pages', '--benchmarks'];

const root = fileURLToPath(new URL('..', import.meta.url));
// Outside of node_modules, which `npm ci` empties.
const lock = join(root, '.flotilla', 'setup.lock');

const read = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** Names the platform too: a container and its host may share a checkout. */
const wantedStamp = (lockfile) =>
	createHash('sha256')
		.update(`${process.platform}-${process.arch}`)
		.update(readFileSync(lockfile))
		.digest('hex');

/** Detects an install by hand: npm writes this file last. */
function isInstalled(lockfile) {
	const marker = join(lockfile, '../node_modules/.package-lock.json');
	const written = statSync(marker, { throwIfNoEntry: false });
	return written !== undefined && written.mtimeMs >= statSync(lockfile).mtimeMs;
}

function install(lockfile) {
	const name = relative(root, lockfile);
	console.error(`flotilla setup: installing the packages of ${name} (npm ci) ...`);
	// On Windows, `npm` by its name would need a shell.
	const { npm_execpath: cli = '', npm_node_execpath: node } = process.env;
	const fromNpm = node && basename(cli).startsWith('npm') && existsSync(cli);
	const [command, ...prefix] = fromNpm ? [node, cli] : ['npm'];
	const args = [...prefix, 'ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
	const shell = !fromNpm && process.platform === 'win32';
	const stdio = ['ignore', 'inherit', 'inherit'];
	const { status, error } = spawnSync(command, args, { cwd: dirname(lockfile), stdio, shell });
	if (status === 0) return;
	throw new Error(
		`npm ci failed${error ? `: ${error.message}` : ` with exit code ${status}; its message is above`}.\n` +
			'  - No network? The packages come from the npm registry or the npm cache.\n' +
			`  - "Missing ... from lock file"? Run npm install beside ${name} and commit that file.`,
	);
}

/** Holds back other commands that start in the meantime, until this process ends. */
async function takeLock() {
	mkdirSync(join(root, '.flotilla'), { recursive: true });
	for (let holder; ; await sleep(POLL_MS)) {
		try {
			writeFileSync(lock, String(process.pid), { flag: 'wx' });
			break;
		} catch (error) {
			if (error.code !== 'EEXIST') throw error;
		}
		const pid = read(lock);
		if (!isAlive(pid)) rmSync(lock, { force: true });
		else if (pid !== holder) {
			console.error(`flotilla setup: waiting for process ${pid}, which holds ${lock} ...`);
			holder = pid;
		}
	}
	process.once('exit', releaseLock);
}

function releaseLock() {
	process.off('exit', releaseLock);
	rmSync(lock, { force: true });
}

function isAlive(pid) {
	try {
		return process.kill(Number(pid), 0);
	} catch (error) {
		return error.code === 'EPERM';
	}
}

/** Installs the packages of the lockfile in `directory`, unless they are up to date. */
async function synchronize(directory) {
	const lockfile = join(directory, 'package-lock.json');
	const stamp = join(directory, 'node_modules/.flotilla-setup');
	const isCurrent = () => read(stamp) === wantedStamp(lockfile);
	if (isCurrent()) return;
	await takeLock();
	if (!isCurrent()) {
		rmSync(stamp, { force: true });
		if (!isInstalled(lockfile)) install(lockfile);
		mkdirSync(dirname(stamp), { recursive: true });
		writeFileSync(stamp, wantedStamp(lockfile));
	}
	releaseLock();
}

function orderOf(version) {
	const [major, minor] = version.split('.').map(Number);
	return major * 1_000 + minor;
}

async function main(args) {
	if (orderOf(process.versions.node) < orderOf(OLDEST_NODE)) {
		throw new Error(`this is Node ${process.versions.node}. Install Node ${OLDEST_NODE} or newer.`);
	}
	const start = args.findIndex((arg) => !FLAGS.includes(arg));
	const flags = start === -1 ? args : args.slice(0, start);
	const command = args.slice(flags.length);
	await synchronize(root);
	if (flags.includes('--benchmarks')) await synchronize(join(root, 'benchmarks'));
	const pages = join(root, 'scripts/pages.mjs');
	const built = flags.includes('--pages') ? await runCommand(['node', pages]) : 0;
	return built === 0 && command.length > 0 ? await runCommand(command) : built;
}

try {
	process.exitCode = await main(process.argv.slice(2));
} catch (error) {
	console.error(`\nflotilla setup: ${error.message}\n`);
	process.exitCode = 1;
}
