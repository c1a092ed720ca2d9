import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { on } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { commands } from '../main.ts';
import { ended, flotilla, inDirectory, startWith } from '../sim/testing-command.ts';

const files = {
	'package.json': '{ "type": "module" }',
	'flotilla.config.ts': `console.log(\`<\${process.env.CITY} \${process.env.OWN}>\`);
		export default { port: 0, telemetry: 'off' };`,
	'.env': '\uFEFFCITY="Zürich"\r\nOWN=file\r\n',
};

function running(cwd: string, ...args: readonly string[]) {
	const child: ChildProcess = startWith({ cwd, variables: { OWN: 'shell' } }, ...args);
	const end = ended(child);
	const output = child.stdout && on(child.stdout, 'data', { close: ['end'] });
	child.stderr?.on('data', (text) => child.stdout?.emit('data', text));
	return {
		/** Returns the further output up to a match. */
		async until(pattern: RegExp): Promise<string> {
			let text = '';
			while (!pattern.test(text)) {
				const next = await output?.next();
				assert.equal(next?.done, false, text);
				text += next?.value[0];
			}
			return text;
		},
		async [Symbol.asyncDispose]() {
			child.kill();
			await end;
		},
	};
}

test('dev reads .env as Windows saves it, lets the environment win, and follows each change', () =>
	inDirectory(files, async (cwd) => {
		await using dev = running(cwd, 'dev');
		assert.match(await dev.until(/counting runs/), /<Zürich shell>/);
		writeFileSync(join(cwd, '.env'), Buffer.from('CITY=Genève', 'latin1'));
		await dev.until(/\.env is not valid UTF-8.*Waiting for a change/s);
		writeFileSync(join(cwd, '.env'), '# CITY=Genève');
		assert.match(await dev.until(/counting runs/), /<undefined shell>/);
	}));

for (const command of ['run', 'up']) {
	test(`${command} says once that it does not read .env, and reads the files that it is given`, () =>
		inDirectory({ ...files, later: 'CITY=Bern' }, async (cwd) => {
			{
				await using app = running(cwd, command);
				const output = await app.until(/counting runs/);
				assert.deepEqual(output.match(/\.env is not read.*? To/g), [
					'.env is not read, so this process lacks CITY. To',
				]);
			}
			await using app = running(cwd, command, '--env-file', '.env', '--env-file=later');
			const output = await app.until(/counting runs/);
			assert.match(output, /<Bern shell>/);
			assert.doesNotMatch(output, /not read|<undefined/);
		}));
}

test('a file of variables in UTF-16 is rejected by its name', () =>
	inDirectory(files, async (cwd) => {
		for (const mark of ['', '\uFEFF']) {
			writeFileSync(join(cwd, 'wide'), Buffer.from(`${mark}CITY=Bern`, 'utf16le'));
			const { code, stderr } = await flotilla(cwd, 'migrate', '--env-file', 'wide');
			assert.equal(code, 2);
			assert.match(stderr, /wide is not valid UTF-8/);
		}
	}));

test('every command has the option --env-file', () => {
	const leaves = (one: ReturnType<typeof commands>): ReturnType<typeof commands>[] =>
		one.commands.length === 0 ? [one] : one.commands.flatMap(leaves);
	const without = leaves(commands()).filter(
		({ options }) => !options.some(({ long }) => long === '--env-file'),
	);
	assert.deepEqual(without, []);
});
