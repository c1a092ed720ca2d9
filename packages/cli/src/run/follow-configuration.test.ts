import assert from 'node:assert/strict';
import { renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GREETER } from '../run/testing-greeter.ts';
import { RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const saying = (word: string, more = ''): string => `
	import { transform } from '@flotilla/gateway';
	import { z } from 'zod';
	import { Greeter } from './app.ts';
	export default {
		transforms: [transform(Greeter, 'hold', { output: z.literal('${word}'), map: () => '${word}' })],
		middleware: (call, next) => next(),
		broker: { open() {} },
		${more}
	};`;

test('a changed configuration takes over without a restart, and a wrong one is rejected and logged', async () => {
	await inDirectory(
		{ 'app.ts': GREETER, 'flotilla.config.ts': saying('one') },
		async (directory) => {
			await using app = new RunningCommand({ directory }, 'run', '--port', '0');
			const url = await app.url();
			const word = async () => (await fetch(`${url}/v1/hold`)).json();
			const file = join(directory, 'flotilla.config.ts');
			const next = join(directory, 'next');
			for (const [text, reason] of [
				['export default {', /cannot be read/],
				['', /object/],
				[
					saying('two', "trustedProxies: ['nobody']"),
					/'trustedProxies.0' in .* expected an address/,
				],
				[saying('two', "transport: { zone: 'b' }"), /transport.zone needs a restart/],
				[saying('two', 'limits: { drainMs: 1 }'), /limits.drainMs needs a restart/],
				[saying('two', 'middleware: () => {}'), /of middleware needs a restart/],
				[undefined, /There is no file/],
			] as const) {
				writeFileSync(next, text ?? '');
				if (text === undefined) for (const path of [file, next]) rmSync(path);
				else renameSync(next, file);
				assert.match(await app.says('stderr', /so the old one stays.*\n/), reason);
				assert.equal(await word(), 'one');
			}
			// Kubernetes changes a mounted file by replacing a symbolic link.
			for (const wanted of ['two', 'three']) {
				writeFileSync(join(directory, `${wanted}.ts`), saying(wanted));
				symlinkSync(`${wanted}.ts`, next);
				renameSync(next, file);
				await app.says('stderr', /uses the changed configuration/);
				assert.equal(await word(), wanted);
			}
			assert.equal(await app.stop('SIGTERM'), 0);
			const { stdout } = await flotilla(directory, 'contract', 'export', 'openapi');
			assert.match(stdout, /"const": "three"/);
		},
	);
});
