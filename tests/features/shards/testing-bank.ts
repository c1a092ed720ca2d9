// A bank with two sharded services and an unsharded one. Each deposit numbers itself in its account, so a lost, doubled or
// overtaken effect shows wherever its event arrives.
import { type App, app, contract, service } from 'flotilla';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';

const Deposit = z.object({ account: z.string(), id: z.string() });
const Entry = z.object({ account: z.string(), id: z.string(), number: z.int() });
const Id = z.object({ id: z.string() });
const OfTenant = Id.extend({ tenant: z.string() });
const Last = z.object({ number: z.int() });

export const Accounts = contract('accounts', {
	version: 1,
	queries: {
		entries: { output: z.array(Entry), auth: 'user' },
		loanState: { input: OfTenant, output: z.string().optional() },
	},
	commands: {
		deposit: { input: Deposit, output: Entry, auth: 'user' },
		depositLater: { input: Deposit.extend({ delayMs: z.int() }), auth: 'user' },
		requestLoan: { input: Id, auth: 'user' },
		loan: { input: Id, auth: 'user' },
		/** A webhook, which has no tenant. */
		approve: { input: OfTenant, output: z.string() },
		/** The same, but only for a loan that has been requested. */
		approveKnown: { input: OfTenant, errors: { unknown: z.object({}) } },
		/** Misbehaves. */
		depositFor: { input: OfTenant, auth: 'user' },
		payInterest: {},
	},
	events: { deposited: { data: Entry, key: 'account' } },
});

const readers = {
	version: 1,
	queries: { entries: { output: z.array(Entry), auth: 'user' } },
} as const;
export const Statements = contract('statements', readers);
export const Audit = contract('audit', readers);

const accountTables = `
	create table accounts (tenant text not null, id text not null, last bigint not null, primary key (tenant, id));
	create table entries (
		tenant text not null, account text not null, id text not null, number bigint not null,
		primary key (tenant, account, number), foreign key (tenant, account) references accounts (tenant, id));`;

const readerTable = `
	create table entries (
		tenant text not null, account text not null, id text not null, number bigint not null, arrival bigint not null,
		primary key (tenant, account, arrival))`;

export interface BankOptions {
	readonly isSharded?: boolean;
	/** Gives each account a deposit at this interval, by a schedule. */
	readonly interestEveryMs?: number | undefined;
}

export function bank({ isSharded = true, interestEveryMs }: BankOptions = {}): App {
	const sharding = isSharded ? { sharded: byTenant() } : {};
	const options = {
		needs: { self: Accounts },
		migrations: [{ name: '0001', sql: accountTables }],
		...sharding,
	};
	const accounts = service(
		Accounts,
		options,
		({ read, tx, saga, call, sagaStatus, currentTenant }) => ({
			queries: {
				entries: () =>
					read(
						(t) =>
							t.all(
								Entry,
							)`select * from entries where tenant = ${currentTenant()} order by account, number`,
					),
				loanState: async ({ id, tenant }) => (await sagaStatus(id, { tenant }))?.state,
			},
			commands: {
				deposit: ({ account, id }) =>
					tx(async (t) => {
						const { number } = await t.one(Last)`
						insert into accounts (tenant, id, last) values (${currentTenant()}, ${account}, 1)
						on conflict (tenant, id) do update set last = accounts.last + 1 returning last as number`;
						await t.run`insert into entries values (${currentTenant()}, ${account}, ${id}, ${number})`;
						t.emit.deposited({ account, id, number });
						return { account, id, number };
					}),
				depositLater: ({ delayMs, ...deposit }) =>
					tx((t) => void t.enqueue.self.deposit(deposit, { delayMs, key: deposit.account })),
				requestLoan: ({ id }) => tx(async (t) => void (await t.startSaga.loan({ id }, { id }))),
				loan: ({ id }) =>
					saga(async (s) => {
						await s.step(
							'fee',
							async () => void (await call.self.deposit({ account: 'fees', id })),
						);
						await s.wait('approved', z.null());
						await s.step(
							'pay',
							async () => void (await call.self.deposit({ account: 'loans', id })),
						);
					}),
				approve: ({ id, tenant }) => tx((t) => t.signal(id, 'approved', null, { tenant })),
				depositFor: ({ id, tenant }) =>
					tx(async (t) => void (await t.run`insert into accounts values (${tenant}, ${id}, 0)`)),
				approveKnown: ({ id, tenant }, { errors }) =>
					tx(async (t) => {
						if ((await t.signal(id, 'approved', null, { tenant })) === 'early')
							throw errors.unknown({});
					}),
				payInterest: (_, { scheduledAt }) =>
					tx(async (t) => {
						const id = String(scheduledAt?.getTime());
						const Tenant = z.object({ tenant: z.string() });
						for (const { tenant } of await t.all(Tenant)`select distinct tenant from accounts`)
							t.enqueue.self.deposit({ account: 'interest', id }, { tenant });
					}),
			},
			schedules:
				interestEveryMs === undefined
					? {}
					: { payInterest: { everyMs: interestEveryMs, missed: 'all' } },
		}),
	);
	const reader = (Contract: typeof Audit | typeof Statements, more: typeof sharding) =>
		service(
			Contract as typeof Audit,
			{ needs: { accounts: Accounts }, migrations: [{ name: '0001', sql: readerTable }], ...more },
			({ read, currentTenant }) => ({
				queries: {
					entries: () =>
						read(
							(t) =>
								t.all(
									Entry,
								)`select * from entries where tenant = ${currentTenant()} order by account, arrival`,
						),
				},
				on: {
					accounts: {
						deposited: async ({ account, id, number }, { t }) => {
							const tenant = currentTenant();
							await t.run`
								insert into entries select ${tenant}, ${account}, ${id}, cast(${number} as bigint), coalesce(max(arrival), 0) + 1
								from entries where tenant = ${tenant} and account = ${account}`;
						},
					},
				},
			}),
		);
	return app('bank', [accounts, reader(Statements, sharding), reader(Audit, {})]);
}

export function callerOf(tenant: string) {
	return { principal: { issuer: 'test', subject: 'ada', tenant, scopes: ['user'] } };
}
