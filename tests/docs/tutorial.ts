import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inShell } from '../packaging/commands.ts';
import { type Running, startInShell } from '../packaging/running.ts';
import type { Fence } from './fences.ts';

/** The line that `dev` prints at each start of the app. */
const RUNS = /^my-app runs$/gm;

/** Executes the code blocks of a page in order, and compares the output with the page. */
export class Follower implements AsyncDisposable {
	readonly #env: NodeJS.ProcessEnv;
	readonly #greeting: RegExp;
	#directory: string;
	/** The output of the last command. */
	#seen = '';
	#background: Running | undefined;
	#starts = 0;
	/** The last command, if it is repeated until it prints the text that follows it. */
	#polled: string | undefined;

	/** @param greeting Shows that a command in the background is ready. */
	constructor(directory: string, env: NodeJS.ProcessEnv, greeting = /^ {2}npx flotilla call /m) {
		this.#greeting = greeting;
		this.#directory = directory;
		this.#env = env;
	}

	async follow(fence: Fence): Promise<void> {
		const { language, words, code } = fence;
		if (words.includes('shown')) return;
		if (words.includes('stopped')) await this.#background?.stop('SIGINT');
		if (this.#polled !== undefined) await this.#poll(this.#polled, code);
		this.#polled = words.includes('until') ? code : undefined;
		if (language === 'text') this.#compare(code, words.includes('roughly'));
		else if (language === 'sh' && words.includes('background')) await this.#start(code.trim());
		else if (language === 'sh') await this.#run(code, words.includes('fails'));
		else await this.#edit(fence);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.#background?.stop('SIGINT');
	}

	/** Runs a block in a shell. The next block starts in the directory where it ended. */
	async #run(code: string, fails: boolean): Promise<void> {
		const { code: exit, output } = await inShell(`${code}pwd`, this.#directory, this.#env);
		assert.equal(exit === 0, !fails, `$ ${code}ended with ${exit}:\n${output}`);
		const lines = output.trimEnd().split('\n');
		if (!fails) this.#directory = lines.pop() ?? '';
		this.#seen = lines.join('\n');
	}

	async #poll(command: string, expected: string): Promise<void> {
		const untilMs = performance.now() + 60_000;
		while (this.#seen !== expected.trim() && performance.now() < untilMs)
			await this.#run(command, false);
	}

	async #start(line: string): Promise<void> {
		this.#background = startInShell(line, this.#directory, this.#env);
		this.#starts = 1;
		await this.#background.says(this.#greeting);
		this.#seen = this.#background.output();
	}

	async #edit({ language, words, code }: Fence): Promise<void> {
		const [verb = '', name = ''] = words[0]?.split('=') ?? [];
		const path = join(this.#directory, name);
		assert.ok(name !== '', `a fence of ${language} without a file:\n${code}`);
		if (verb === 'from') {
			assert.ok(readFileSync(path, 'utf8').includes(code), `${name} does not have\n${code}`);
			return;
		}
		if (language === 'diff') writeFileSync(path, changed(name, readFileSync(path, 'utf8'), code));
		else if (verb === 'append') appendFileSync(path, code);
		else {
			writeFileSync(path, code, { flag: 'wx' });
			return;
		}
		// The app does not load its tests and simulations, so it does not restart for them.
		if (!/\.(?:test|sim)\.ts$/.test(name)) await this.#restarted();
	}

	/** Waits until the app has restarted with the change. */
	async #restarted(): Promise<void> {
		this.#starts++;
		const wanted = this.#starts;
		await this.#background?.until((output) => (output.match(RUNS)?.length ?? 0) >= wanted);
	}

	/** Checks that the output has each line, in this order. Other lines may be in between. */
	#compare(text: string, isRough: boolean): void {
		const read = (lines: string) =>
			lines.split('\n').map((line) => (isRough ? rough(line) : line.trimEnd()));
		const seen = read(this.#seen);
		let at = 0;
		for (const line of read(text).filter((one) => one !== '')) {
			const found = seen.indexOf(line, at);
			assert.ok(found >= 0, `nobody sees\n${line}\nin\n${this.#seen}`);
			at = found + 1;
		}
		if (!isRough) assert.deepEqual(seen.join('\n').trim(), read(text).join('\n').trim());
	}
}

/** Removes numbers, and the names of machines and cards: they depend on the machine or the seed. */
function rough(line: string): string {
	return line
		.replaceAll(/[\d.,]*\d/g, 'N')
		.replaceAll(/\b(?:ada|grace)\b/g, 'CARD')
		.replaceAll(/ {2,}/g, ' ')
		.trim();
}

/** Applies a change that a page shows as a diff, which must match exactly one place. */
function changed(name: string, text: string, diff: string): string {
	const side = (sign: '-' | '+'): string =>
		diff
			.split('\n')
			.filter((line) => line.startsWith(sign) || line.startsWith(' '))
			.map((line) => `${line.slice(1)}\n`)
			.join('');
	const parts = text.split(side('-'));
	assert.equal(parts.length, 2, `${name} does not have this once:\n${side('-')}`);
	return parts.join(side('+'));
}
