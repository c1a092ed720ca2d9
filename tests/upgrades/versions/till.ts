// An app whose payments go from euros in version 1 to cents in version 2. The fields keep their names, so a value that misses its
// conversion is a wrong amount, and not an error.
import { type App, app, contract, olderVersion, service } from 'flotilla';
import { z } from 'zod';

const Ref = z.object({ ref: z.string() });
const Due = Ref.extend({ amount: z.int() });
const Receipt = z.object({ id: z.string(), amount: z.int() });
const Effect = z.object({ kind: z.string(), ref: z.string(), tenant: z.string(), cents: z.int() });
const effects = { output: z.array(Effect) };
const migrations = [
	{ name: '0001', sql: 'create table effects (kind text, ref text, tenant text, cents bigint)' },
];

const commands = {
	pay: { input: Due, output: Receipt, errors: { tooMuch: Due.pick({ amount: true }) } },
	subscribe: { input: Due, output: Receipt },
	payLater: { input: Due },
	remindLater: { input: Due },
	remind: { input: Due },
	notify: { input: Ref },
	settle: { input: Ref },
} as const;

export const InEuros = contract('payments', {
	version: 1,
	queries: { effects },
	commands,
	events: { paid: { data: Due, key: 'ref' } },
});

export const InCents = contract('payments', {
	version: 2,
	queries: { effects },
	commands,
	events: {
		paid: { data: Due, key: 'ref', from: (old) => ({ ...old, amount: Number(old.amount) * 100 }) },
	},
});

export const Bank = contract('bank', {
	version: 1,
	queries: { effects },
	commands: { charge: { input: Ref.extend({ id: z.string(), cents: z.int() }) } },
});

export const Audit = contract('audit', { version: 1, queries: { effects } });

export interface Conditions {
	/** How long jobs and sagas wait. */
	readonly waitMs?: number;
	/** Whether version 2 enqueues the jobs of version 1, which that version can run after a rollback. */
	readonly keepsOldJobs?: boolean;
	/** Called between each charge and its commit, and in the subscriber. It may throw. */
	readonly reach?: (place: 'charged' | 'subscribed' | 'audited') => void;
}

const bank = service(Bank, { migrations }, ({ tx, read, currentTenant }) => ({
	queries: { effects: () => read((t) => t.all(Effect)`select * from effects`) },
	commands: {
		charge: ({ ref, cents }) =>
			tx(async (t) => {
				await t.run`insert into effects values ('charged', ${ref}, ${currentTenant() ?? ''}, ${cents})`;
			}),
	},
}));

function paymentsOf(Payments: typeof InEuros, { waitMs = 0, reach, keepsOldJobs }: Conditions) {
	const centsOf = (amount: number): number => (Payments.version === 1 ? amount * 100 : amount);
	const needs = { bank: Bank, payments: keepsOldJobs ? InEuros : Payments };
	return service(Payments, { needs, migrations }, ({ tx, read, saga, call, currentTenant }) => {
		type T = Parameters<Parameters<typeof tx>[0]>[0];
		const note = async (t: Pick<T, 'run'>, kind: string, ref: string, amount = 0) => {
			await t.run`insert into effects values (${kind}, ${ref}, ${currentTenant() ?? ''}, ${centsOf(amount)})`;
		};
		return {
			queries: { effects: () => read((t) => t.all(Effect)`select * from effects`) },
			commands: {
				pay: async ({ ref, amount }, { commandId: id, errors }) => {
					if (centsOf(amount) > 100_000) throw errors.tooMuch({ amount });
					await call.bank.charge({ id, ref, cents: centsOf(amount) });
					reach?.('charged');
					return tx(async (t) => {
						await note(t, 'paid', ref, amount);
						t.emit.paid({ ref, amount });
						t.enqueue.payments.notify({ ref }, { delayMs: waitMs });
						await t.startSaga.settle({ ref });
						return { id, amount };
					});
				},
				subscribe: ({ ref, amount }, { commandId: id }) =>
					saga(async (s) => {
						await s.sleep('trial', waitMs);
						await s.step('charge', async () => {
							await call.bank.charge({ id, ref, cents: centsOf(amount) });
							reach?.('subscribed');
						});
						return { id, amount };
					}),
				payLater: (due) => tx((t) => t.enqueue.payments.pay(due)),
				remindLater: (due) =>
					tx((t) =>
						t.enqueue.payments.remind(keepsOldJobs ? toEuros(due) : due, { delayMs: waitMs }),
					),
				remind: ({ ref, amount }) => tx((t) => note(t, 'reminded', ref, amount)),
				notify: ({ ref }) => tx((t) => note(t, 'notified', ref)),
				settle: ({ ref }) =>
					saga(async (s) => {
						await s.sleep('clearing', waitMs);
						await s.tx('settle', (t) => note(t, 'settled', ref));
					}),
			},
		};
	});
}

/** A subscriber that stays on one version. */
export function auditOf(Payments: typeof InEuros, { reach }: Conditions = {}) {
	const factor = Payments.version === 1 ? 100 : 1;
	const parts = { needs: { payments: Payments }, migrations };
	return service(Audit, parts, ({ read, currentTenant }) => ({
		queries: { effects: () => read((t) => t.all(Effect)`select * from effects`) },
		on: {
			payments: {
				paid: async ({ ref, amount }, { t }) => {
					reach?.('audited');
					await t.run`insert into effects values ('audited', ${ref}, ${currentTenant() ?? ''}, ${amount * factor})`;
				},
			},
		},
	}));
}

const toCents = <T extends { amount: number }>(one: T): T => ({ ...one, amount: one.amount * 100 });
const toEuros = <T extends { amount: number }>(one: T): T => ({ ...one, amount: one.amount / 100 });

export const conversions = {
	pay: {
		input: toCents,
		output: toEuros,
		errors: { tooMuch: (data: never, errors: never) => (errors as Makers).tooMuch(toEuros(data)) },
	},
	subscribe: { input: toCents, output: toEuros },
	payLater: { input: toCents },
	remindLater: { input: toCents },
	remind: { input: toCents },
	paid: { data: toEuros },
} as never;

type Makers = { tooMuch(data: unknown): unknown };

/** The parts of a release. Version 2 serves version 1 too. */
export function partsOf(version: 1 | 2, conditions: Conditions = {}) {
	const audit = auditOf(InEuros, conditions);
	if (version === 1) return { bank, payments: paymentsOf(InEuros, conditions), audit };
	const payments = paymentsOf(InCents as unknown as typeof InEuros, conditions);
	return { bank, payments, audit, older: olderVersion(InEuros, InCents, conversions) };
}

/** Version 2 alone, with a subscriber of that version. */
export function onlyInCents(conditions: Conditions = {}): App {
	const Payments = InCents as unknown as typeof InEuros;
	return app('till', [bank, paymentsOf(Payments, conditions), auditOf(Payments, conditions)]);
}

export function till(version: 1 | 2, conditions?: Conditions): App {
	return app('till', Object.values(partsOf(version, conditions)));
}

/** The effects that `pay` has sooner or later, as `describe` writes them. */
export function effectsOfPayment(ref: string, tenant: string, euros: number): string[] {
	const cents = euros * 100;
	return [
		...['audited', 'charged', 'paid'].map((kind) => describe({ kind, ref, tenant, cents })),
		...['notified', 'settled'].map((kind) => describe({ kind, ref, tenant, cents: 0 })),
	];
}

export function describe({ kind, ref, tenant, cents }: Readonly<Record<string, unknown>>): string {
	return `${tenant}/${ref} ${kind} ${cents}`;
}
