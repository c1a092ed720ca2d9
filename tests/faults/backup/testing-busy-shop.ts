// A process with the shop under load: orders by saga, cancellations by events, and gift cards by two-phase commit.
import { postgres } from '@flotilla/postgres';
import { GiftCards, Orders, Products, Wallets } from '@shop/contracts';
import { run } from 'flotilla/run';
import shop from '../../../examples/shop/app/src/app.ts';
import { groupIn } from './testing-places.ts';

const [dataDir = '', url, prefix = ''] = process.argv.slice(2);
const group = url === 'replicated' ? await (await groupIn(dataDir)).startAll(shop) : undefined;
const fleet =
	group?.c ??
	(await run(shop, {
		dataDir,
		logLevel: 'error',
		...(url && { databases: postgres({ url, prefix }) }),
	}));
const products = fleet.client(Products);
await products.adjustStock({
	sku: 'COF-001',
	onHand: 1_000_000,
	version: (await products.stock({ sku: 'COF-001' })).version,
});
// A kill would leave prepared transactions, which keep a database from being dropped.
let isOpen = true;
process.once('SIGTERM', () => {
	isOpen = false;
});

let customers = 0;
async function keepShopping(): Promise<void> {
	while (isOpen) {
		const number = customers++;
		const principal = { subject: `customer-${number}`, issuer: 'test', scopes: ['user'] };
		if (number % 4 === 0)
			await fleet
				.client(Wallets, { principal })
				.redeem(await fleet.client(GiftCards).issue({ amountMinor: 100 }));
		const orders = fleet.client(Orders, { principal });
		const { id } = await orders.place({ lines: [{ sku: 'COF-001', quantity: 1 }] });
		process.send?.(id);
		for await (const { status } of orders.watch({ id })) if (status !== 'pending') break;
		if (number % 3 === 0) await orders.cancel({ id });
	}
}
await Promise.all(Array.from({ length: 8 }, keepShopping));
await (group ?? fleet).close();
