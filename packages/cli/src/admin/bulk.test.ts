import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { adminClient, JobsAdmin } from 'flotilla/admin';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { ended, flotilla, inDirectory, start } from '../sim/testing-command.ts';

const Desk = contract('desk', {
	version: 1,
	commands: { plan: {}, remind: {}, book: { errors: { soldOut: z.object({}) } } },
});
const Hall = contract('hall', { version: 1, commands: { remind: {} } });
const schedules = { remind: { cron: '0 0 29 2 *', timeZone: 'UTC' } };
const hall = service(Hall, { migrations: [] }, () => ({
	commands: { remind: () => {} },
	schedules,
}));
const desk = service(Desk, { migrations: [], needs: { desk: Desk } }, ({ tx, saga }) => ({
	commands: {
		plan: () =>
			tx((t) => {
				for (let count = 0; count < 200; count++) {
					t.enqueue.desk.remind(undefined, { delayMs: 3_600_000 });
				}
			}),
		remind: () => {},
		book: (_, { errors }) => saga(() => Promise.reject(errors.soldOut({}))),
	},
	schedules,
}));

test('a bulk action counts first, needs a filter and a confirmation, and can be interrupted', () =>
	inDirectory({}, async (directory) => {
		const dataDir = join(directory, '.flotilla/office');
		await using fleet = await run(app('office', [desk, hall]), { dataDir, logLevel: 'error' });
		const command = (line: string) => flotilla(directory, ...line.split(' '));
		const left = async () =>
			(
				await adminClient(JobsAdmin, fleet).select(
					{ action: 'discard', filter: {} },
					{ limit: 1_000 },
				)
			).items;
		await fleet.client(Desk).plan();
		await assert.rejects(fleet.client(Desk).book(), { code: 'soldOut' });

		const harmless = [
			['jobs discard --yes', 2, /Give an id, a filter, or --all/],
			['jobs discard --all', 2, /200 jobs to discard:.*add --yes/s],
			['jobs discard --since 1h --dry-run --yes', 0, /^desk +200 .*Nothing was changed/ms],
			[`jobs discard ${(await left())[0]?.id} --dry-run`, 2, /An id cannot be combined/],
			['jobs retry every/remind', 2, /ambiguous.*--service desk, or --service hall/],
			['sagas list --state rejected', 0, /desk@1\/book +rejected: soldOut /],
		] as const;
		await Promise.all(
			harmless.map(async ([line, expected, text]) => {
				const { code, stdout, stderr } = await command(line);
				assert.match(stdout + stderr, text, line);
				assert.equal(code, expected, line);
			}),
		);
		assert.equal((await left()).length, 200);

		const slow = start(directory, ...'jobs discard --all --yes --per-second 2'.split(' '));
		const result = ended(slow);
		while ((await left()).length === 200) await new Promise(setImmediate);
		slow.kill('SIGINT');
		const { code, stdout } = await result;
		const { length } = await left();
		assert.deepEqual(
			[code, stdout],
			[130, `Discarded ${200 - length} of 200 jobs, ${length} left.\n`],
		);

		const rest = await command('jobs discard --command remind --yes --per-second 5000 --json');
		assert.deepEqual(JSON.parse(rest.stdout), {
			total: length,
			changed: length,
			skipped: 0,
			stillFailed: 0,
		});
	}));
