#!/usr/bin/env node
// Starts the commands of @flotilla/cli or, in production, those of @flotilla/server. Neither is a peer dependency,
// because `npm ci --omit=dev` would then install it. Plain JavaScript that runs on Node 20: it restarts itself in the
// newer Node that npm has installed, or says which version is required.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { useCompileCache } from './compile-cache.js';

const OLDEST_NODE = 24;
const COMMANDS = ['@flotilla/cli', '@flotilla/server/cli'];
const PARENT_EVERY_MS = 500;
const SOURCES = '--conditions=flotilla-src';

const here = fileURLToPath(import.meta.url);
// npm links workspaces, so the real path shows whether this is a checkout. Published packages may
// contain sources, too.
const [installedIn] = /^.*?[\\/]node_modules(?=[\\/])/.exec(here) ?? [];
const isCheckout = installedIn === undefined;
const hasCondition =
	process.execArgv.includes(SOURCES) || (process.env.NODE_OPTIONS ?? '').includes(SOURCES);
const isModern = Number.parseInt(process.versions.node, 10) >= OLDEST_NODE;

endWithNpm();
if (isModern && (hasCondition || !isCheckout)) await runCommands();
else
	startAgain(isModern ? process.execPath : (nodeAbove(dirname(here)) ?? nodeAbove(process.cwd())));

async function runCommands() {
	// Compiling takes half the time of a short command.
	useCompileCache(installedIn ?? join(here, '../../../../node_modules'));
	const commands = COMMANDS.find(isInstalled);
	if (commands === undefined) {
		fail(
			'FLOTILLA_COMMANDS_MISSING',
			'the commands are in packages that are not installed. ' +
				'Run `npm install @flotilla/server` and `npm install --save-dev @flotilla/cli`.',
		);
		return;
	}
	const { main } = await import(commands);
	await main(process.argv.slice(2));
}

function isInstalled(name) {
	try {
		import.meta.resolve(name);
		return true;
	} catch (error) {
		if (error.code === 'ERR_MODULE_NOT_FOUND') return false;
		throw error;
	}
}

/** npm forwards signals to the shell of a script, which ends and leaves the command running. */
function endWithNpm() {
	if (process.env.npm_lifecycle_event === undefined) return;
	const parent = process.ppid;
	const timer = setInterval(() => {
		if (process.ppid === parent) return;
		clearInterval(timer);
		process.kill(process.pid, 'SIGTERM');
	}, PARENT_EVERY_MS);
	timer.unref();
}

/** Finds the Node that npm installed as a package, in a parent directory. */
function nodeAbove(directory) {
	const platform = process.platform === 'win32' ? 'win' : process.platform;
	const file = process.platform === 'win32' ? 'node.exe' : 'node';
	for (const name of [`node-${platform}-${process.arch}`, `node-bin-${platform}-${process.arch}`]) {
		const path = join(directory, 'node_modules', name, 'bin', file);
		if (existsSync(path)) return path;
	}
	const parent = dirname(directory);
	return parent === directory ? undefined : nodeAbove(parent);
}

/**
 * Runs the same command in another Node, or with the condition that makes a checkout run its
 * sources.
 */
function startAgain(node) {
	if (node === undefined) {
		const install = isCheckout ? ', or run `npm ci` here, which brings one' : '';
		fail(
			'FLOTILLA_NODE_TOO_OLD',
			`this is Node ${process.versions.node}; Flotilla needs ${OLDEST_NODE}. ` +
				`Install Node ${OLDEST_NODE} or newer${install}.`,
		);
		return;
	}
	const flags = isCheckout && !hasCondition ? [...process.execArgv, SOURCES] : process.execArgv;
	const args = [...flags, here, ...process.argv.slice(2)];
	// Available since Node 22.15, except on Windows. Replaces this process instead of starting a
	// child.
	if (process.execve) process.execve(node, [node, ...args], process.env);
	const child = spawn(node, args, { stdio: 'inherit' });
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
		process.on(signal, () => child.kill(signal));
	}
	child.on('exit', (code, signal) => {
		if (signal === null) process.exit(code);
		process.removeAllListeners(signal);
		process.kill(process.pid, signal);
	});
	child.on('error', ({ message }) => {
		fail('FLOTILLA_NODE_TOO_OLD', `${node} does not run: ${message}. Install Node ${OLDEST_NODE}.`);
	});
}

function fail(code, message) {
	console.error(`${code}: ${message}`);
	process.exitCode = 2;
}
