import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GREETER } from '../run/testing-greeter.ts';
import { gone, RunningCommand } from '../run/testing-running-command.ts';
import { inDirectory } from '../sim/testing-command.ts';

/** Makes each process say when it waits for its turn, and at its end which modules it has loaded since that began. */
const OBSERVER = `
import { registerHooks } from 'node:module';
const loaded = [];
registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) });
if (process.argv[2]?.includes('"isSpare":true')) {
	const sayIfReady = setInterval(() => {
		if (!loaded.some((url) => url.endsWith('/migrate-at-start.ts'))) return;
		clearInterval(sayIfReady);
		console.log('spare ' + process.pid + ' waits');
	}, 20);
	process.on('exit', () => {
		const since = loaded.slice(loaded.findIndex((url) => url.endsWith('/app.ts') && !url.includes('/src/')));
		console.log('loaded ' + JSON.stringify(since.filter((url) => url.startsWith('file:'))));
	});
}`;

const appOf = (mark: string): string => `${GREETER}
console.log('${mark} begins in ' + process.pid + ' with ' + process.env.CITY + '.');
process.on('exit', () => console.log('${mark} ends'));`;

const files = { 'app.ts': appOf('one'), 'observer.mjs': OBSERVER, '.env': 'CITY=Bern' };

function develop(directory: string): RunningCommand {
	const variables = { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import ./observer.mjs` };
	return new RunningCommand({ directory, variables }, 'dev', '--port', '0');
}

const WAITS = /spare (\d+) waits/;

test('a restart loads only the app, in a process that began after the end of the last one', () =>
	inDirectory(files, async (directory) => {
		await using dev = develop(directory);
		const spare = await dev.says('stdout', WAITS);
		writeFileSync(join(directory, 'app.ts'), appOf('two'));
		assert.equal(await dev.says('stdout', /one ends\ntwo begins in (\d+) with Bern/), spare);
		const last = await dev.says('stdout', WAITS);
		assert.equal(await dev.stop('SIGTERM'), 0);
		await gone(Number(last));
		const loaded: string[] = JSON.parse(await dev.says('stdout', /loaded (.*)\n/));
		assert.deepEqual(
			loaded.filter((url) => !url.endsWith('/app.ts')),
			[],
		);
		assert.equal(dev.stderr.match(/From \.env/g)?.length, 2);
	}));

test('a spare that has read an older file, or was killed, is replaced without a word', () =>
	inDirectory(files, async (directory) => {
		await using dev = develop(directory);
		await dev.says('stdout', WAITS);
		writeFileSync(join(directory, '.env'), 'CITY=Chur');
		assert.equal(await dev.says('stdout', /begins in \d+ with (\w+)/), 'Chur');
		process.kill(Number(await dev.says('stdout', WAITS)), 'SIGKILL');
		writeFileSync(join(directory, 'app.ts'), appOf('two'));
		await dev.says('stdout', /two begins/);
		const spare = await dev.says('stdout', WAITS);
		assert.doesNotMatch(dev.stderr, /did not start|ended/);
		dev.child.kill('SIGKILL');
		await gone(Number(spare));
	}));
