#!/usr/bin/env node
// `npx git+URL new my-app` runs this. npm has then put the repository into a node_modules, without its dependencies and its
// lockfile, and Node runs no TypeScript there. So a temporary copy becomes a checkout, which packs the packages for the project.
import { cpSync, mkdtempDisposableSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from './run-command.mjs';

async function main(args) {
	if (args[0] !== 'new') {
		console.error(
			'From a git URL, only `new` runs, as in `npx git+URL new my-app`. That project then has all commands, as `npx flotilla`.',
		);
		return 2;
	}
	using copy = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'flotilla-'));
	cpSync(join(import.meta.dirname, '..'), copy.path, { recursive: true });
	console.error('Building Flotilla from its sources, which takes a few minutes ...');
	const quietly = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
	const install = ['npm', 'install', '--include=dev', '--prefix', copy.path, ...quietly];
	const inCopy = (path) => ['node', join(copy.path, path)];
	const flotilla = [...inCopy('packages/flotilla/bin/flotilla.js'), ...args];
	return (
		(await runCommand(install)) ||
		(await runCommand([...inCopy('scripts/setup.mjs'), '--pages', ...flotilla]))
	);
}

process.exitCode = await main(process.argv.slice(2));
