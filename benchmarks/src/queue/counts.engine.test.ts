// The database work of a job on PostgreSQL, alone and beside what has slowed other queues down.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { rowsAt } from '../checkout/postgres-server.ts';
import { type Counts, countedPostgres } from '../load/counted-postgres.ts';
import { holdSnapshot } from '../load/hold-snapshot.ts';
import { noPostgres } from '../load/missing.ts';
import { runWithScratch } from '../load/run-with-scratch.ts';
import { openScratch } from '../load/scratch.ts';

const kinds = ['receipt', 'keyed', 'delayed', 'limited'] as const;
const Order = z.object({ kind: z.enum(kinds), count: z.int() });
const Mail = contract('mail', {
	version: 1,
	commands: {
		receipt: { idempotent: true },
		limited: { idempotent: true, concurrency: 32 },
		newsletter: { idempotent: true, perSecond: 1 },
	},
});
const Shop = contract('shop', {
	version: 1,
	commands: { buy: { input: Order, idempotent: true }, campaign: {} },
});

test('the jobs of a service', { skip: noPostgres() ?? false }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const server = await countedPostgres(opened);
	const { scratch } = await openScratch(opened, false);
	let handled = (): void => {};
	let keys = 0;
	const mail = service(Mail, () => ({
		commands: { receipt: () => handled(), limited: () => handled(), newsletter: () => {} },
	}));
	const shop = service(Shop, { needs: { mail: Mail }, migrations: [] }, ({ tx }) => ({
		commands: {
			campaign: () => tx((t) => t.enqueue.mail.newsletter()),
			buy: ({ kind, count }) =>
				tx((t) => {
					for (let n = 0; n < count; n++) {
						if (kind === 'limited') t.enqueue.mail.limited();
						else if (kind === 'keyed') t.enqueue.mail.receipt(undefined, { key: `${keys++}` });
						else t.enqueue.mail.receipt(undefined, { delayMs: kind === 'delayed' ? 1 : 0 });
					}
				}),
		},
	}));
	const fleet = opened.use(
		await runWithScratch(app('shop', [mail, shop]), { ...scratch, databaseUrl: server.url }),
	);
	const buy = async (kind: (typeof kinds)[number], count: number): Promise<void> => {
		const all = Promise.withResolvers<void>();
		let left = count;
		handled = () => void (--left === 0 && all.resolve());
		await Promise.all([fleet.client(Shop).buy({ kind, count }), all.promise]);
	};
	/** The cheapest of three measurements, because timers add work in proportion to the time. */
	const costOf = async (kind: (typeof kinds)[number]): Promise<Counts> => {
		const measure = () =>
			server.count(20, async () => {
				for (let n = 0; n < 20; n++) await buy(kind, 1);
			});
		const all = [await measure(), await measure(), await measure()];
		return all.sort((left, right) => left.pages - right.pages)[0] as Counts;
	};
	const costs = async () => {
		const all: Counts[] = [];
		for (const kind of kinds) all.push(await costOf(kind));
		t.diagnostic(all.map(({ pages }, index) => `${kinds[index]} ${pages} pages`).join(', '));
		return all;
	};
	const assertAsCheap = async (): Promise<void> => {
		for (const [index, { pages }] of (await costs()).entries()) {
			const before = alone[index]?.pages ?? 0;
			assert.ok(pages <= 1.5 * before, `${kinds[index]}: ${pages} pages, and ${before} alone`);
		}
	};
	// Indexes that fit into one page would be cheaper than any in use.
	for (const kind of kinds) await buy(kind, 500);
	const alone = await costs();

	await t.test('an ordinary job takes one statement to enqueue, and one to delete', () => {
		const { writingTransactions, statements } = alone[0] as Counts;
		assert.ok(
			writingTransactions <= 2.2 && statements <= 2.5,
			`${writingTransactions}, ${statements}`,
		);
	});

	await t.test('an open snapshot does not make them touch many more pages', async () => {
		await using _ = await holdSnapshot(server.directUrl);
		for (const kind of [...kinds, ...kinds]) await buy(kind, 1_000);
		await assertAsCheap();
	});

	await t.test('nor does a backlog of 100,000 jobs of another command', async () => {
		await rowsAt(
			server.directUrl,
			'shop',
			`insert into flotilla_jobs (id, service, operation, input, context, idempotency_key, priority, state, due_ms,
				failed_attempts, error, sent_at_ms, place)
			select n, 'mail', 'mail@1/newsletter', '', '{}', n, 1, 'due', 0, 0, '', 0, n from generate_series(1, 100000) as n`,
		);
		await fleet.client(Shop).campaign();
		await assertAsCheap();
	});
});
