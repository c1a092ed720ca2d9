import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

/** Its service has the name of the app, so their files must not collide. */
const APP = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Count = z.object({ count: z.int() });
const Notes = contract('notes', { version: 1, commands: { add: { output: Count, http: 'POST /notes', auth: 'public' } } });
const migrations = [{ name: '0001', sql: 'create table notes (count bigint primary key); insert into notes values (0)' }];
export default app('notes', [service(Notes, { migrations }, ({ tx }) => ({
	commands: { add: () => tx((t) => t.one(Count)\`update notes set count = count + 1 returning *\`) },
}))]);`;

for (const data of [[], ['--data', 'data']]) {
	test(`up, run and migrate use the same data in ${data[1] ?? 'the default directory'}`, async () => {
		await inDirectory({ 'app.ts': APP }, async (directory) => {
			const options = [...data, '--port', '0', '--telemetry', 'off'];
			const add = async (command: string, during?: () => Promise<void>): Promise<unknown> => {
				await using running = new RunningCommand({ directory }, command, ...options);
				const url = await running.url();
				await during?.();
				const body = await (await fetch(`${url}/v1/notes`, { method: 'POST' })).json();
				await running.stop('SIGTERM');
				return body;
			};
			const rejectsSecondWriter = async (): Promise<void> => {
				const { stderr } = await flotilla(directory, 'run', ...options);
				assert.match(stderr, /FLOTILLA_DATABASE_IN_USE/);
			};
			assert.deepEqual(await add('up', rejectsSecondWriter), { count: 1 });
			assert.deepEqual(await add('run'), { count: 2 });
			const processes = "{ core: { serve: ['notes'] }, gateway: { serve: [] } }";
			writeFileSync(
				join(directory, 'flotilla.config.ts'),
				`export default { processes: ${processes} };`,
			);
			assert.match((await flotilla(directory, 'migrate', ...data)).stdout, /up to date/);
			assert.deepEqual(await add('up'), { count: 3 });
			writeFileSync(join(directory, 'app.ts'), APP.replace("contract('notes'", "contract('memos'"));
			writeFileSync(join(directory, 'flotilla.config.ts'), 'export default {};');
			assert.match(
				(await flotilla(directory, 'up', ...options)).stderr,
				/'memos' would start empty/,
			);
		});
	});
}
