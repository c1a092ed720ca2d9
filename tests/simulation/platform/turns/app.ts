import { setTimeout as sleep } from 'node:timers/promises';
import { app, service } from 'flotilla';
import { East, Teller, West } from './contracts.ts';

const migrations = [
	{
		name: '0001-sums',
		sql: 'create table sums (id bigint primary key, n bigint not null); insert into sums values (1, 0)',
	},
];

const ledger = (of: typeof East | typeof West) =>
	service(of, { migrations }, ({ tx }) => ({
		commands: { change: () => tx(async (t) => void (await t.run`update sums set n = n + 1`)) },
	}));

const teller = service(
	Teller,
	{ needs: { east: East, west: West }, migrations: [] },
	({ atomic, call }) => ({
		commands: {
			transfer: ({ order, holdMs }) =>
				atomic(async () => {
					for (const ledger of order) await call[ledger].change();
					if (holdMs !== undefined) await sleep(holdMs);
				}),
		},
	}),
);

export default app('turns', [ledger(East), ledger(West), teller]);
