import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { errorTable } from 'flotilla';
import { commands } from '../main.ts';
import { candidates } from './candidates.ts';
import { completionScripts, SHELLS } from './scripts.ts';

/** Returns the suggestions for the last word of a line. */
async function offered(line: string): Promise<readonly string[]> {
	const [, ...words] = line.split(' ');
	return (await candidates(commands(), words)).map(({ word }) => word);
}

test('commands are completed, and those below a command', async () => {
	const cli = commands();
	const names = cli.createHelp().visibleCommands(cli);
	assert.deepEqual(
		await offered('flotilla '),
		names.map((command) => command.name()),
	);
	assert.deepEqual(await offered('flotilla ver'), ['verify']);
	assert.deepEqual(await offered('flotilla contract '), [
		'import',
		'export',
		'lock',
		'diff',
		'check',
	]);
});

test('options are those of the command that was typed', async () => {
	assert.deepEqual(await offered('flotilla run --po'), ['--port']);
	assert.ok((await offered('flotilla contract export openapi --')).includes('--check'));
	assert.ok(!(await offered('flotilla sim --')).includes('--port'));
	assert.deepEqual(await offered('flotilla --ver'), ['--version']);
});

test('values are completed: choices, error codes and models', async () => {
	const formats = ['openapi', 'json-schema', 'asyncapi', 'proto'];
	assert.deepEqual(await offered('flotilla contract export '), formats);
	assert.deepEqual(await offered('flotilla contract export --title export '), formats);
	assert.deepEqual(await offered('flotilla run --log-level w'), ['warn']);
	assert.deepEqual(await offered('flotilla run --log-level=w'), ['--log-level=warn']);
	assert.deepEqual(await offered('flotilla run --log-level = w'), ['warn'], 'as bash splits it');
	assert.equal((await offered('flotilla run --log-level =')).length, 4);
	assert.deepEqual(await offered('flotilla explain '), Object.keys(errorTable));
	assert.deepEqual(await offered('flotilla verify h.json --model fen'), ['fenced-lock']);
});

test('where a file may stand nothing is offered, so the shell completes file names', async () => {
	for (const line of ['run ', 'run --data ', 'run --port 80 ap', 'run app.ts -- ap']) {
		assert.deepEqual(await offered(`flotilla ${line}`), [], line);
	}
	assert.deepEqual(await offered('flotilla explain FLOTILLA_LOCKED '), []);
});

for (const shell of SHELLS) {
	test(`${shell} completes by the script that is made for it`, async (t) => {
		const ask = {
			bash: 'COMP_WORDS=(flotilla run --po); COMP_CWORD=2; _flotilla; echo "$COMPREPLY"; complete -p',
			// Completion in zsh needs a terminal, so the test only parses the script.
			zsh: 'echo --port',
			fish: "complete -C 'flotilla run --po'",
		}[shell];
		const cli = `${completionScripts[shell]}\n${ask}`;
		const options = shell === 'zsh' ? ['-n', '-c'] : ['-c'];
		const bin = join(import.meta.dirname, '../../../../node_modules/.bin');
		const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
		try {
			const { stdout } = await promisify(execFile)(shell, [...options, cli], { env });
			if (shell !== 'zsh') assert.match(stdout, /^--port\b/);
			if (shell === 'bash') assert.match(stdout, /-o default .*flotilla/);
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
			t.skip(`${shell} is not installed`);
		}
	});
}
