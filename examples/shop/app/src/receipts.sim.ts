import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Mailer, Orders, Users } from '@shop/contracts';
import { principalOf } from './testing-customers.ts';
import { confirmedOrders } from './testing-replay.ts';

/** Every confirmed order has one receipt, sent to the customer who placed it, and no other one has any. Cash reports never go back. */
export const receipts: Simulation = simulation(
	'customers get their receipts',
	import.meta.resolve('./app-with-mail.ts'),
	{ instances: { visits: 1 }, forMs: 15_000 },
	async (world) => {
		/** The addresses by the idempotency keys of the mails. */
		const mails = new Map<string, string>();
		const reports = new Set<string>();
		world.double('https://mail.example', async (request) => {
			if (world.random.next() < 0.2) return new Response(null, { status: 503 });
			const key = request.headers.get('idempotency-key') ?? '';
			const { to } = (await request.json()) as { readonly to: string };
			if (key.startsWith('cash-report')) {
				reports.add(key);
				return new Response(null, { status: 202 });
			}
			assert.equal(mails.get(key) ?? to, to);
			mails.set(key, to);
			return new Response(null, { status: 202 });
		});
		const expected = new Map<string, string>();
		world.eventually('the confirmed orders have their receipts, and no others', () => {
			const confirmed = confirmedOrders(world);
			assert.deepEqual(
				[...mails].toSorted(),
				confirmed.map(({ id }) => [`receipt-${id}`, expected.get(id)]).toSorted(),
			);
			world.sometimes('there is a receipt', mails.size > 0);
		});
		// Nobody cancels an order here.
		noReportShowsLoss(world);
		world.eventually(
			'every cash report is mailed',
			() => reports.size === world.rows('mailer')`select 1 from cash_reports`.length,
		);
		await world.times(4, async (number) => {
			const email = `customer-${number}@example.com`;
			const account = { email, name: 'Ada', password: 'a long password' };
			const { id: userId } = await world.retry(() =>
				world.client(Users).register(account, { idempotencyKey: email }),
			);
			const orders = world.client(Orders, { principal: principalOf(userId, 'user') });
			for (let count = 0; count < 3; count++) {
				await world.sleep(world.random.next() * 4_000);
				// The second one is too dear.
				const sku = count === 1 ? 'COF-011' : 'COF-001';
				const options = { idempotencyKey: `${email} ${count}` };
				const { id } = await world.retry(() =>
					orders.place({ lines: [{ sku, quantity: 1 }] }, options),
				);
				expected.set(id, email);
				if (count !== 1)
					await world.retry(() => world.client(Mailer).reportCash(undefined, options));
			}
		});
	},
);

/** A mailer has read the cash and stalls. It resumes after another one has reported more cash. */
export const lateReport: Simulation = simulation(
	'a late cash report is not recorded',
	import.meta.resolve('./app-with-mail.ts'),
	{
		instances: {
			users: 1,
			products: 1,
			orders: 1,
			payments: 1,
			cards: 1,
			wallets: 1,
			visits: 1,
			mailer: 2,
		},
		faults: 'none',
		forMs: 40_000,
	},
	async (world) => {
		world.double('https://mail.example', () => new Response(null, { status: 202 }));
		noReportShowsLoss(world);
		const mailer = world.client(Mailer);
		await world.times(4, async () => void (await world.retry(() => mailer.reportCash())));
		world.faults.pause('payments-1', 1_000);
		// The call outlasts the pause, so only the fence can stop it.
		const late = mailer.reportCash(undefined, { timeoutMs: 60_000 }).catch(() => {});
		await world.sleep(500);
		const [lock] = world.rows(
			'mailer',
		)`select holder from flotilla_leases where lock_name is not null`;
		const holder = world.instances('mailer').find((name) => String(lock?.holder).includes(name));
		world.faults.pause(holder ?? assert.fail('nobody holds the lock'), 30_000);
		const delay = world.sleep(31_000);
		const orders = world.client(Orders, { principal: principalOf('ada', 'user') });
		await orders.place({ lines: [{ sku: 'COF-001', quantity: 1 }] });
		await world.retry(() => mailer.reportCash());
		await Promise.all([late, delay]);
	},
);

function noReportShowsLoss(world: World): void {
	world.always('no cash report shows a loss', 'mailer', (rows) =>
		assert.deepEqual(
			rows`select * from cash_reports a join cash_reports b on a.number < b.number and a.cash_minor > b.cash_minor`,
			[],
		),
	);
}
