#!/usr/bin/env node
// Starts the commands of @flotilla/cli or, in production, those of @flotilla/server. Neither is a peer dependency,
// because `npm ci --omit=dev` would then install it. It is plain JavaScript that an older Node can parse, so that it
// can say which version is required.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { useCompileCache } from './compile-cache.js';

const OLDEST_NODE = '26.1';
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

endWithNpm();
if (orderOf(process.versions.node) < orderOf(OLDEST_NODE)) {
	fail(
		'FLOTILLA_NODE_TOO_OLD',
		`this is Node ${process.versions.node}; Flotilla needs ${OLDEST_NODE}. Install Node ${OLDEST_NODE} or newer.`,
	);
} else if (isCheckout && !hasCondition) restartFromSources();
else await runCommands();

function orderOf(version) {
	const [major, minor] = version.split('.').map(Number);
	return major * 1_000 + minor;
}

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

/** Runs the same command with the condition that makes a checkout run its sources. */
function restartFromSources() {
	const node = process.execPath;
	const args = [...process.execArgv, SOURCES, here, ...process.argv.slice(2)];
	// Replaces this process. On Windows the function exists but throws, so a child runs there.
	if (process.platform !== 'win32') process.execve(node, [node, ...args], process.env);
	const child = spawn(node, args, { stdio: 'inherit' });
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
		process.on(signal, () => child.kill(signal));
	}
	child.on('exit', (code, signal) => {
		if (signal === null) process.exit(code);
		process.removeAllListeners(signal);
		process.kill(process.pid, signal);
	});
}

function fail(code, message) {
	console.error(`${code}: ${message}`);
	process.exitCode = 2;
}
