import { type App, app, type Contract, contract, type Schema, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';

type Amount = Schema<{ readonly amount: number }>;

const json = () => ({
	type: 'object',
	properties: { amount: { type: 'number' } },
	required: ['amount'],
});
/** A Standard Schema by hand, because the commands depend on no library of schemas. */
const standard = {
	version: 1 as const,
	vendor: 'flotilla',
	jsonSchema: { input: json, output: json },
	validate(value: unknown) {
		const { amount } = (value ?? {}) as { readonly amount?: unknown };
		return typeof amount === 'number'
			? { value: { amount } }
			: { issues: [{ message: 'it has no amount' }] };
	},
};
const Amount: Amount = { '~standard': standard };

interface StallDefinition {
	readonly version: 1;
	readonly queries: Record<'price' | 'likes', { output: Amount }>;
	readonly commands: {
		setPrice: { input: Amount; output: Amount };
		like: { output: Amount; idempotent: true };
	};
}

/** A price in a database, and likes in a CRDT. */
export const Stall: Contract<'stall', StallDefinition> = contract('stall', {
	version: 1,
	queries: { price: { output: Amount }, likes: { output: Amount } },
	commands: {
		setPrice: { input: Amount, output: Amount },
		like: { output: Amount, idempotent: true },
	},
});

const migrations = [
	{
		name: '0001-price',
		sql: `create table price (id bigint not null primary key, amount bigint not null);
			insert into price (id, amount) values (1, 0);`,
	},
];

const stall = service(Stall, { migrations, uses: [crdts] }, ({ read, tx, crdt }) => {
	const likes = crdt('likes', counter);
	return {
		queries: {
			price: () => read((t) => t.one(Amount)`select amount from price`),
			likes: () => ({ amount: likes.get() }),
		},
		commands: {
			setPrice: ({ amount }) =>
				tx((t) => t.one(Amount)`update price set amount = ${amount} returning amount`),
			like: () => likes.add(1).then(() => ({ amount: likes.get() })),
		},
	};
});

const market: App = app('market', [stall]);
/** @public The simulator loads it by `marketUrl`. */
export default market;

/** The URL by which a simulation loads this app. */
export const marketUrl: string = import.meta.url;
