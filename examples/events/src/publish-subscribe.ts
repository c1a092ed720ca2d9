// A publisher knows no subscriber. A durable event takes effect once in a database; the other kind reaches the
// memory of every instance, and may get lost.
import { contract, service, stream } from 'flotilla';
import { z } from 'zod';
import { withFleet } from './with-fleet.ts';

const Price = z.object({ sku: z.string(), minor: z.int() });

const Prices = contract('prices', {
	version: 1,
	commands: { change: { input: Price } },
	events: {
		changed: { data: Price, key: 'sku' },
		outdated: { data: Price.pick({ sku: true }), key: 'sku', reach: 'every instance' },
	},
});
const Archive = contract('archive', {
	version: 1,
	queries: { watch: { output: stream(z.array(Price)) } },
});

const prices = service(Prices, { migrations: [] }, ({ tx }) => ({
	commands: {
		change: (price) =>
			tx((t) => {
				t.emit.changed(price);
				t.emit.outdated({ sku: price.sku });
			}),
	},
}));

const needs = { prices: Prices };
const migrations = [
	{ name: '0001-prices', sql: 'create table prices (sku text not null, minor bigint not null);' },
];

const archive = service(Archive, { needs, migrations }, ({ live }) => ({
	queries: { watch: () => live('prices', (t) => t.all(Price)`select * from prices`) },
	on: {
		prices: {
			changed: ({ sku, minor }, { t }) => t.run`insert into prices values (${sku}, ${minor})`,
		},
	},
}));

// A real one would drop the price from its cache. It needs no database.
const heard = Promise.withResolvers<string>();
const shelf = service(contract('shelf', { version: 1 }), { needs }, () => ({
	on: { prices: { outdated: ({ sku }) => heard.resolve(sku) } },
}));

await withFleet([prices, archive, shelf], async (fleet) => {
	await fleet.client(Prices).change({ sku: 'tea', minor: 990 });
	console.log(`the shelf forgets the price of ${await heard.promise}`);
	for await (const [price] of fleet.client(Archive).watch()) {
		if (price === undefined) continue;
		console.log(`the archive has ${price.sku} at ${price.minor}`);
		break;
	}
});
