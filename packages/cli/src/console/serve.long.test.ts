import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RunningCommand } from '../run/testing-running-command.ts';
import { inDirectory } from '../sim/testing-command.ts';

for (const [command, NODE_ENV] of [
	['run', 'development'],
	['collect', 'production'],
] as const) {
	test(`the console of \`${command}\` with NODE_ENV=${NODE_ENV} wants a token, also from this machine`, async () => {
		await inDirectory({}, async (directory) => {
			await using running = new RunningCommand(
				{ directory, variables: { NODE_ENV } },
				command,
				'--port',
				'0',
			);
			const url = await running.says('stdout', /Console +(http:\S+)/);
			assert.equal((await fetch(`${url}/api/v1/logs`)).status, 401);
			assert.equal(await running.stop('SIGTERM'), 0);
		});
	});
}
