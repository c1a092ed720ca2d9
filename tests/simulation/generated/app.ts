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
	const accountOf = (id: string) =>
		read((t) => t.first(Account)`select * from accounts where id = ${id}`);
	const cache = new Map<string, { readonly id: string; readonly balance: number }>();
	const cached = async (id: string, key: string) => {
		const account = cache.get(key) ?? (await accountOf(id));
		if (account !== undefined) cache.set(key, account);
		return account ?? null;
	};
	return {
		on: {
			self: {
				applied: ({ memberId }, { t }) =>
					t.run`insert into accounts select id, 0, 'open' from members where id = ${memberId}`,
				closed: ({ accountId }, { t }) => add(t, accountId, -1),
			},
		},
		queries: {
			getCached: ({ accountId }) => cached(accountId, accountId),
			getCachedBriefly: ({ accountId }) =>
				cached(accountId, `${accountId} ${Math.floor(Date.now() / 86_400_000)}`),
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
			withdrawFromStaleBalance: async ({ accountId, amount }) => {
				const left = (await balanceOf(accountId)) - amount;
				if (left < 0) return;
				await tx(
					(t) =>
						t.run`update accounts set balance = ${left} where id = ${accountId} and balance >= ${amount} and ${amount} > 0`,
				);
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
			withdrawAfterTwoReads: async ({ accountId, amount }) => {
				const [first, second] = [await accountOf(accountId), await accountOf(accountId)];
				if (first && second && first.balance >= amount) await tx((t) => add(t, accountId, -amount));
			},
			closeWithFeeOnce: ({ accountId }) =>
				tx(async (t) => {
					if (
						await t.first(
							Account,
						)`select * from accounts where id = ${accountId} and state = 'open'`
					)
						await closeWithFee(t, accountId);
				}),
			depositInSaga: ({ accountId, amount }) =>
				saga(async (s) => {
					const id = await s.tx('find', async (t) => {
						const account = await t.first(Account)`select * from accounts where id = ${accountId}`;
						return account?.id ?? '';
					});
					await s.sleep('clearing', 200);
					await s.tx('add', (t) => add(t, id, amount));
				}),
			depositIfKnown: async ({ accountId, amount }, { errors }) => {
				if ((await accountOf(accountId))?.id === undefined) throw errors.declined({ accountId });
				await tx((t) => add(t, accountId, amount));
			},
			withdrawWithWrongCompensation: ({ accountId, amount }, { errors, commandId }) =>
				saga(async (s) => {
					await s.tx(
						'join',
						async (t) => void (await t.run`insert into members values (${commandId})`),
						{
							compensate: async (_, t) =>
								void (await t.run`delete from members where id = ${accountId}`),
						},
					);
					await s.tx('take', (t) => take(t, accountId, amount, errors.declined({ accountId })));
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
				if (open?.balance) await tx((t) => void t.enqueue.audit.note({ accountId }));
			},
			applyBeforeRecord: (_, { commandId: memberId }) =>
				saga(async (s) => {
					await s.tx('apply', (t) => t.emit.applied({ memberId }));
					await s.sleep('review', 500);
					await s.tx(
						'record',
						async (t) => void (await t.run`insert into members values (${memberId})`),
					);
				}),
			openUnchecked: ({ accountId }) =>
				tx(async (t) => void (await t.run`insert into accounts values (${accountId}, 0, 'open')`)),
			raiseBalance: async ({ accountId, amount }) => {
				const least = 10 * amount;
				if ((await balanceOf(accountId)) >= least) return;
				await tx(
					(t) =>
						t.run`insert into accounts values (${accountId}, ${least}, 'open')
							on conflict (id) do update set balance = excluded.balance where accounts.balance < excluded.balance`,
				);
			},
			withdrawDismissed: async ({ accountId, amount }, { errors }) => {
				// flotilla-ignore lost-update: the bank allows an overdraft.
				if ((await balanceOf(accountId)) < amount) throw errors.declined({ accountId });
				await tx((t) => add(t, accountId, -amount));
			},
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
			rename: (input, { commandId }) =>
				tx((t) => t.emit.renamed({ ...input, changeId: commandId })),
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

const tables = `
	create table notes (id text primary key, account_id text not null, sign bigint not null);
	create table names (account_id text primary key, name text not null)`;

const audit = service(
	Audit,
	{ needs: { bank: Bank }, migrations: [{ name: '0001-notes', sql: tables }] },
	({ tx }) => ({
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
		on: {
			bank: {
				renamed: ({ accountId, name }, { t }) => t.run`
					insert into names values (${accountId}, ${name})
					on conflict (account_id) do update set name = excluded.name`,
			},
		},
	}),
);

export default app('generated', [bank, audit]);
