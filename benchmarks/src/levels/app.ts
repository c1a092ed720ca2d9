import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Sum = z.object({ n: z.int() });

/** `plus` adds its input to a stored number, which is 1 at first. */
export const Sums = contract('sums', {
	version: 1,
	queries: { plus: { input: Sum, output: Sum } },
	commands: { store: { input: Sum } },
});

const migrations = [
	{
		name: '0001',
		sql: 'create table kept (id bigint not null primary key, n bigint not null); insert into kept values (1, 1);',
	},
];

const sums = app('sums', [
	service(Sums, { migrations }, ({ read, tx }) => ({
		queries: { plus: ({ n }) => read((t) => t.one(Sum)`select n + ${n} as n from kept`) },
		commands: { store: ({ n }) => tx(async (t) => void (await t.run`update kept set n = ${n}`)) },
	})),
]);
export default sums;
