import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../../contract/contract.ts';
import { run } from '../../../run/run.ts';
import { app } from '../../../service/app.ts';
import { service } from '../../../service/service.ts';

const Orders = contract('orders', { version: 1, commands: { place: {} } });

/** Orders that have a mailer remind somebody tomorrow, in one version of the mailer. */
function shopWith(command: string, input: z.ZodObject) {
	const Mailer = contract('mailer', { version: 1, commands: { [command]: { input } } });
	const mailer = service(Mailer, { migrations: [] }, ({ tx }) => ({
		commands: { [command]: () => tx(() => {}) },
	}));
	const orders = service(Orders, { needs: { mailer: Mailer }, migrations: [] }, ({ tx }) => ({
		commands: {
			place: () => tx((t) => t.enqueue.mailer[command]?.({ to: 'ada' }, { delayMs: 86_400_000 })),
		},
	}));
	return app('tested', [orders, mailer]);
}

test('a start is rejected while a job waits that could only fail', async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'jobs-'));
	const start = (shop: ReturnType<typeof shopWith>) => run(shop, { dataDir, logLevel: 'error' });
	const To = z.object({ to: z.string() });
	try {
		const first = await start(shopWith('remind', To));
		await first.client(Orders).place();
		await first.close();
		await assert.rejects(start(shopWith('notify', To)), {
			code: 'FLOTILLA_JOB_UNREADABLE',
			message: /mailer@1\/remind .* of 'orders' .* does not need that command/,
		});
		await assert.rejects(start(shopWith('remind', To.extend({ language: z.string() }))), {
			code: 'FLOTILLA_JOB_UNREADABLE',
			message: /mailer@1\/remind .*\/language/,
		});
		const cured = To.extend({ language: z.string().default('en') });
		await (await start(shopWith('remind', cured))).close();
	} finally {
		await rm(dataDir, { recursive: true, force: true });
	}
});
