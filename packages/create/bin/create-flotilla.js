#!/usr/bin/env node
// `npm create flotilla` runs `flotilla new`. It starts the launcher, which also runs on a Node that is too old, and says so.
import { createInterface } from 'node:readline/promises';

const DEFAULT_DIRECTORY = 'my-app';

const args = process.argv.slice(2);
if (args.length === 0 && process.stdin.isTTY) {
	const terminal = createInterface({ input: process.stdin, output: process.stderr });
	const typed = await terminal.question(`Directory of the project (${DEFAULT_DIRECTORY}): `);
	terminal.close();
	args.push(typed.trim() || DEFAULT_DIRECTORY);
}
process.argv.splice(2, Infinity, 'new', ...args);
await import(new URL('../bin/flotilla.js', import.meta.resolve('flotilla')).href);
