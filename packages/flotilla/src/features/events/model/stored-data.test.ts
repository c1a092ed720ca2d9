import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../../contract/contract.ts';
import type { EventDefinition } from '../../../contract/definition.ts';
import { run } from '../../../run/run.ts';
import { app } from '../../../service/app.ts';
import { service } from '../../../service/service.ts';

const Id = z.object({ id: z.string() });

/** An app whose mail service subscribes to an event of orders, in one version of that event. */
function shopWith(events: Readonly<Record<string, EventDefinition>>, canMail = false) {
	const Orders = contract('orders', { version: 1, commands: { place: {} }, events });
	const Mail = contract('mail', { version: 1 });
	const seen: unknown[] = [];
	const reported = Promise.withResolvers<void>();
	const orders = service(Orders, { migrations: [] }, ({ tx }) => ({
		commands: { place: () => tx((t) => t.emit.placed?.({ id: 'o1' } as never) as never) },
	}));
	const mail = service(Mail, { needs: { orders: Orders }, migrations: [] }, () => ({
		on: {
			orders: Object.fromEntries(
				Object.keys(events).map((name) => [
					name,
					(data: unknown) => {
						if (!canMail) throw new Error('the mail server is unavailable');
						seen.push(data);
						reported.resolve();
					},
				]),
			),
		},
	}));
	return { app: app('tested', [orders, mail]), Orders, seen, reported: reported.promise };
}

test('a start is rejected while an event waits that the contract can no longer read', async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'stored-'));
	const start = (shop: ReturnType<typeof shopWith>) =>
		run(shop.app, { dataDir, logLevel: 'error' });
	try {
		const first = shopWith({ placed: { data: Id, key: 'id' } });
		const fleet = await start(first);
		await fleet.client(first.Orders).place();
		await fleet.close();

		const renamed = shopWith({ ordered: { data: Id, key: 'id' } });
		await assert.rejects(start(renamed), {
			code: 'FLOTILLA_EVENT_UNREADABLE',
			message: /orders@1\/placed .* waits for mail, but orders@1 no longer has it/,
		});
		const Numbered = z.object({ number: z.string() });
		const changed = { data: Numbered, key: 'number' };
		await assert.rejects(start(shopWith({ placed: changed })), {
			code: 'FLOTILLA_EVENT_UNREADABLE',
			message: /orders@1\/placed .*number.* It waits for mail/,
		});
		const extended = { data: Id.extend({ tax: z.int() }), key: 'id' };
		await assert.rejects(start(shopWith({ placed: extended })), {
			code: 'FLOTILLA_EVENT_UNREADABLE',
			message: /lacks the required field \/tax. Add an upcaster/,
		});
		const from = ({ id }: Readonly<Record<string, unknown>>) => ({ number: id });
		const cured = shopWith({ placed: { ...changed, from } }, true);
		const last = await start(cured);
		await cured.reported;
		await last.close();
		assert.deepEqual(cured.seen, [{ number: 'o1' }]);
		await (await start(renamed)).close();
	} finally {
		await rm(dataDir, { recursive: true, force: true });
	}
});
