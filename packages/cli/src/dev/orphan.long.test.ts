import { test } from 'node:test';
import { gone, RunningCommand } from '../run/testing-running-command.ts';
import { inDirectory } from '../sim/testing-command.ts';

test('the app ends when the command is killed, even when it is in a loop without end', async () => {
	const app = "console.log('in ' + process.pid + '.');\nfor (;;);";
	await inDirectory({ 'app.ts': app }, async (directory) => {
		const dev = new RunningCommand({ directory }, 'dev');
		const child = Number(await dev.says('stdout', /in (\d+)\./));
		await dev.stop('SIGKILL');
		await gone(child);
	});
});
