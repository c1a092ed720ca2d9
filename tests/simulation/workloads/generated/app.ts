import { app, service, type Writer } from 'flotilla';
import { projection } from 'flotilla/projections';
import { Account, Audit, Bank } from './contracts.ts';

const stamps = projection('stamps', {
	version: 1,
	tables: {
		all: { columns: 'id text primary key, account_id text not null, at_ms bigint not null' },
	},
	from: { bank: Bank },
	on: {
		bank: {
			stamped: ({ accountId }, { t, tables, id }) =>
				t.run`insert into ${tables.all} values (${id}, ${accountId}, ${Date.now()})`,
		},
	},
});

const accounts = `
	create table accounts (id text primary key, balance bigint not null, state text not null);
	create table members (id text primary key)`;

const options = {
	needs: { audit: Audit, self: Bank },
	migrations: [{ name: '0001-accounts', sql: accounts }],
	projections: [stamps],
};

async function add(t: Writer, id: string, amount: number): Promise<void> {
	await t.run`update accounts set balance = balance + ${amount} where id = ${id}`;
}

async function take(t: Writer, id: string, amount: number, declined: Error): Promise<void> {
	const { changes } = await t.run`
		update accounts set balance = balance - ${amount} where id = ${id} and balance >= ${amount}`;
	if (changes === 0) throw declined;
}

async function closeWithFee(t: Writer, id: string): Promise<void> {
	await t.run`update accounts set state = 'closed' where id = ${id}`;
	await add(t, id, -1);
}

const bank = service(Bank, options, ({ call, read, tx, saga }) => {
	const seen = new Set<string>();
	const balanceOf = async (id: string): Promise<number> =>
		(await read((t) => t.first(Account)`select * from accounts where id = ${id}`))?.balance ?? 0;
	return {
		on: {
			self: {
				closed: ({ accountId }, { t }) => add(t, accountId, -1),
			},
		},
		queries: {
			silence: async function* (_, { signal }) {
				await new Promise((resolve) => signal.addEventListener('abort', resolve));
				yield* [];
			},
		},
		commands: {
			drawPrize: ({ accountId }) => tx((t) => add(t, accountId, Math.floor(Math.random() * 100))),
			think: () => new Promise((resolve) => setTimeout(resolve, 8_000)),
			open: ({ accountId }) =>
				tx(async (t) => {
					await t.run`insert into accounts values (${accountId}, 8, 'open') on conflict do nothing`;
					return t.one(Account)`select * from accounts where id = ${accountId}`;
				}),
			deposit: ({ accountId, amount }) => tx((t) => add(t, accountId, amount)),
			withdrawWithGuard: async ({ accountId, amount }, { errors }) => {
				if ((await balanceOf(accountId)) < amount) throw errors.declined({ accountId });
				await tx((t) => take(t, accountId, amount, errors.declined({ accountId })));
			},
			withdrawAfterCheck: async ({ accountId, amount }, { errors }) => {
				const checked = await balanceOf(accountId);
				if (checked < amount) throw errors.declined({ accountId });
				await tx((t) => add(t, accountId, -amount));
			},
			withdrawIfUnchanged: async ({ accountId, amount }) => {
				const old = await balanceOf(accountId);
				await tx(
					(t) =>
						// flotilla-ignore ignored-condition: it drops a withdrawal after a conflict, but overwrites nothing
						t.run`update accounts set balance = ${old - amount} where id = ${accountId} and balance = ${old}`,
				);
			},
			withdrawDespiteGuard: ({ accountId, amount }) =>
				tx(async (t) => {
					await t.run`update accounts set balance = balance - ${amount} where id = ${accountId} and balance >= ${amount}`;
					t.enqueue.audit.note({ accountId });
				}),
			withdrawAndReport: ({ accountId, amount }) =>
				tx(async (t) => {
					const { changes } = await t.run`
						update accounts set balance = balance - ${amount} where id = ${accountId} and balance >= ${amount}`;
					t.enqueue.audit.note({ accountId });
					return { isPaid: changes > 0 };
				}),
			closeWithFee: ({ accountId }) =>
				tx(async (t) => {
					await t.run`update accounts set state = 'closed' where id = ${accountId} and state = 'open'`;
					await add(t, accountId, -1);
				}),
			joinWithBonus: ({ accountId }) =>
				tx(async (t) => {
					await t.run`insert into members values (${accountId}) on conflict do nothing`;
					await add(t, accountId, 5);
				}),
			joinWithBonusOnce: ({ accountId }) =>
				tx(async (t) => {
					const { changes } =
						await t.run`insert into members values (${accountId}) on conflict do nothing`;
					await add(t, accountId, changes === 0 ? 1 : 5);
				}),
			depositAndOpen: ({ accountId, amount }) =>
				tx(async (t) => {
					await t.run`insert into members values (${accountId}) on conflict do nothing`;
					await t.run`insert into accounts values (${accountId}, 0, 'new') on conflict do nothing`;
					await t.run`update accounts set state = 'open' where id = ${accountId} and state = 'new'`;
					await add(t, accountId, amount);
				}),
			closeWithFeeAgain: ({ accountId }) => tx((t) => closeWithFee(t, accountId)),
			closeWithLaterFee: ({ accountId }) =>
				tx(async (t) => {
					await t.run`update accounts set state = 'closed' where id = ${accountId} and state in ('open', 'closed')`;
					t.emit.closed({ accountId });
				}),
			closeWithFeeOnce: ({ accountId }) =>
				tx(async (t) => {
					if (
						await t.first(
							Account,
						)`select * from accounts where id = ${accountId} and state = 'open'`
					)
						await closeWithFee(t, accountId);
				}),
			reportLater: (input) =>
				tx(
					(t) =>
						void t.enqueue.self.reportIfFunded(input, {
							delayMs: 86_400_000,
							jobKey: input.accountId,
						}),
				),
			reportIfFunded: async ({ accountId }) => {
				// By then no user is calling any more.
				await new Promise((resolve) => setTimeout(resolve, 3_000));
				const open = await read(
					(t) =>
						t.first(Account)`select * from accounts where id = ${accountId} and state = 'open'`,
				);
				if (open === undefined) return;
				await tx(async (t) => {
					const { balance } = await t.one(Account)`select * from accounts where id = ${accountId}`;
					if (balance !== open.balance) throw new RangeError('The balance has changed.');
				});
			},
			openUnchecked: ({ accountId }) =>
				tx(async (t) => void (await t.run`insert into accounts values (${accountId}, 0, 'open')`)),
			withdrawAfterCall: async ({ accountId, amount }, { errors }) => {
				await call.audit.note({ accountId });
				await tx((t) => take(t, accountId, amount, errors.declined({ accountId })));
			},
			withdrawInSaga: ({ accountId, amount }, { errors }) =>
				saga(async (s) => {
					await s.step('note', () => call.audit.note({ accountId }), {
						compensateWith: ({ audit }) => audit.forget({ accountId }),
					});
					await s.tx('take', (t) => take(t, accountId, amount, errors.declined({ accountId })));
					if (amount > 5) await s.tx('report', () => {});
				}),
			withdrawWithoutCompensation: ({ accountId, amount }, { errors }) =>
				saga(async (s) => {
					await s.step('remember', () => call.audit.note({ accountId }));
					await s.tx('take', (t) => take(t, accountId, amount, errors.declined({ accountId })));
				}),
			depositWithRandomKey: async ({ accountId, amount }) => {
				await call.audit.note({ accountId }, { idempotencyKey: crypto.randomUUID() });
				await tx((t) => add(t, accountId, amount));
			},
			depositDespiteError: async ({ accountId, amount }) => {
				await call.audit.note({ accountId }, { timeoutMs: 500 }).catch(() => {});
				await tx((t) => add(t, accountId, amount));
			},
			depositDeclaredIdempotent: ({ accountId, amount }) => tx((t) => add(t, accountId, amount)),
			depositFromVariable: ({ accountId, amount }) => {
				let total = 0;
				return tx(async (t) => {
					total += amount;
					await t.run`update accounts set balance = balance + ${total} where id = ${accountId}`;
				});
			},
			depositUnlessSeen: ({ accountId, amount }, { commandId }) =>
				tx(async (t) => {
					if (seen.has(commandId)) return;
					seen.add(commandId);
					await add(t, accountId, amount);
				}),
			depositByChance: ({ accountId, amount }) =>
				tx(async (t) => {
					if (amount > 1 ? crypto.randomUUID() < '8' : Math.random() < 0.5)
						await add(t, accountId, amount);
				}),
			freeze: ({ accountId }) =>
				tx(async (t) => {
					const { changes } =
						await t.run`update accounts set state = 'frozen' where id = ${accountId} and state = 'open'`;
					if (changes === 0) return;
					t.enqueue.self.thaw({ accountId }, { delayMs: 30 * 86_400_000 });
				}),
			thaw: ({ accountId }) =>
				tx(
					async (t) =>
						void (await t.run`update accounts set state = 'open' where id = ${accountId}`),
				),
			close: ({ accountId }) =>
				tx(
					async (t) =>
						void (await t.run`update accounts set state = 'closed' where id = ${accountId}`),
				),
			stamp: (input) => tx((t) => t.emit.stamped(input)),
			enqueueFailing: (input) => tx((t) => void t.enqueue.audit.fail(input)),
			askForRate: async () => {
				const response = await fetch('https://rates.example/today');
				const { rates } = (await response.json()) as { rates: { eur: number } };
				if (rates.eur <= 0) throw new RangeError('The rate is not positive.');
			},
			redeem: ({ code }, { errors }) => {
				if (code !== 'WELCOME') throw errors.unknownCode({});
			},
		},
	};
});

const tables =
	'create table notes (id text primary key, account_id text not null, sign bigint not null)';

const audit = service(Audit, { migrations: [{ name: '0001-notes', sql: tables }] }, ({ tx }) => ({
	commands: {
		note: ({ accountId }) =>
			tx(
				async (t) =>
					void (await t.run`insert into notes values (${crypto.randomUUID()}, ${accountId}, 1)`),
			),
		forget: ({ accountId }) =>
			tx(
				async (t) =>
					void (await t.run`insert into notes values (${crypto.randomUUID()}, ${accountId}, -1)`),
			),
		fail: () => {
			throw new Error('not yet');
		},
	},
}));

export default app('generated', [bank, audit]);
