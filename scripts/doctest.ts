// Type-checks every `ts` fence of README.md and docs/, and executes `ts run` and `sh run`. A fence
// `ts continues` extends the one before it; the other fences of a page can import `ts file=NAME`.
import assert from 'node:assert/strict';
import { type ExecFileException, execFile } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { type Example, examplesOf, fencesOf } from './doctest/fences.ts';

const RUN_LIMIT_MS = 60_000;
const OUTPUT_BYTES = 16 * 1024 * 1024;

const execute = promisify(execFile);

const root = fileURLToPath(new URL('..', import.meta.url));
const bin = join(root, 'node_modules/.bin');
// Inside the checkout, so that its packages are found.
const directory = join(root, '.flotilla/doctest');

async function run(
	command: string,
	args: string[],
	cwd = root,
	env = process.env,
): Promise<{ isGood: boolean; output: string }> {
	try {
		const { stdout, stderr } = await execute(command, args, {
			cwd,
			timeout: RUN_LIMIT_MS,
			maxBuffer: OUTPUT_BYTES,
			env: { ...env, PATH: `${bin}${delimiter}${process.env.PATH}` },
		});
		return { isGood: true, output: `${stdout}${stderr}` };
	} catch (error) {
		const { stdout = '', stderr = '', message } = error as ExecFileException;
		return { isGood: false, output: `${stdout}${stderr}${message}` };
	}
}

/** Compiles all examples in one run. Returns the lines of its errors. */
async function typeCheck(scripts: readonly Example[]): Promise<string[]> {
	rmSync(directory, { recursive: true, force: true });
	for (const { path, text } of scripts) {
		mkdirSync(dirname(join(directory, path)), { recursive: true });
		writeFileSync(join(directory, path), text);
	}
	const config = {
		extends: '../../tsconfig.base.json',
		compilerOptions: { types: ['node'], composite: false, noEmit: true, declarationMap: false },
		files: scripts.map(({ path }) => path),
	};
	writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config));
	// Further checkers would repeat most of each other's work.
	const args = ['-p', directory, '--pretty', 'false', '--checkers', '1'];
	const { isGood, output } = await run(join(bin, 'tsc'), args);
	return isGood ? [] : output.split('\n').filter(Boolean);
}

const textOf = (page: string): string => readFileSync(join(root, page), 'utf8');
const pages = globSync(['README.md', 'docs/**/*.md'], { cwd: root }).sort();
const fences = pages.flatMap((page) => fencesOf(page, textOf(page)));
const examples = examplesOf(fences);
const complaints = examples.length > 0 ? await typeCheck(examples) : [];

/** A page that reads the address of an engine must work with and without that engine. */
function environmentsOf(page: string): NodeJS.ProcessEnv[] {
	const names = [...textOf(page).matchAll(/process\.env\.(FLOTILLA_\w+)/g)]
		.map(([, name = '']) => name)
		.filter((name) => name in process.env);
	const without = Object.fromEntries(names.map((name) => [name, undefined]));
	return names.length === 0 ? [process.env] : [process.env, { ...process.env, ...without }];
}

// Each runs in its own process, so there is one for each core.
describe('fences', { concurrency: availableParallelism() }, () => {
	for (const { path, fences: parts } of examples) {
		const [first] = parts;
		test(`${first?.page}:${first?.line} ts`, async () => {
			const own = complaints.filter((complaint) => complaint.includes(`doctest/${path}(`));
			assert.equal(own.join('\n'), '', `does not compile:\n${own.join('\n')}`);
			if (!parts.some(({ words }) => words.includes('run'))) return;
			for (const env of environmentsOf(first?.page ?? '')) {
				// An empty directory, so that the code finds no data of another fence or an earlier run.
				const cwd = mkdtempSync(join(directory, 'cwd-'));
				const args = ['--conditions=flotilla-src', join(directory, path)];
				const { isGood, output } = await run('node', args, cwd, env);
				assert.ok(isGood, `does not run:\n${output}`);
			}
		});
	}

	for (const { page, line, code } of fences.filter(
		({ language, words }) => language === 'sh' && words.includes('run'),
	)) {
		test(`${page}:${line} sh`, async () => {
			const { isGood, output } = await run('sh', ['-e', '-c', code]);
			assert.ok(isGood, `does not run:\n${output}`);
		});
	}
});

test(`${fences.length} fences in ${pages.length} pages`, () => {
	const strange = complaints.filter((complaint) => !complaint.includes('doctest/'));
	const isOurs = examples.length > 0 && complaints.length === strange.length;
	assert.equal(isOurs ? strange.join('\n') : '', '', 'the compiler complains about something else');
});
