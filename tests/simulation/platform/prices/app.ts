import { app, service } from 'flotilla';
import { Prices, Shelves } from './contracts.ts';

/** Subscribes, and notifies the scenario of each change that this process receives. */
function listener() {
	const name = crypto.randomUUID();
	return {
		prices: {
			changed: ({ sku }: { readonly sku: string }) =>
				fetch(`https://witness.example/${name}/${sku}`),
		},
	};
}

const needs = { prices: Prices };
const migrations = [{ name: '0001-prices', sql: 'create table prices (sku text primary key);' }];

const prices = service(Prices, { needs, migrations }, ({ tx }) => ({
	commands: {
		change: (change, { errors }) =>
			tx(async (t) => {
				t.emit.changed(change);
				if (change.minor < 0) throw errors.negative(change);
				await t.run`insert into prices (sku) values (${change.sku})`;
			}),
	},
	on: listener(),
}));

const store = app('store', [prices, service(Shelves, { needs }, () => ({ on: listener() }))]);
export default store;
