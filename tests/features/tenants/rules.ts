// The rule for every built-in feature: two tenants that use the same ids never meet each other's things.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { type TestOptions, test } from 'node:test';
import { AggregatesAdmin, adminClient, EventsAdmin, LocksAdmin, SagasAdmin } from 'flotilla/admin';
import type { Fleet } from 'flotilla/run';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { type Engine, newPlace } from '../../upgrades/released/frozen-data.ts';
import { type OfficeOptions, office } from './testing-office.ts';
import { causedBy, filed, officeFor, runAt, tenantRequired } from './testing-tenants.ts';

type Client = ReturnType<typeof officeFor>;

interface Trial {
	readonly fleet: Fleet;
	readonly acme: Client;
	readonly globex: Client;
	readonly guest: Client;
	/** Change them to change the running app. */
	readonly rejected: Set<string>;
	readonly holding: { until?: Promise<void>; entered?: () => void };
	readonly reports: unknown[];
}

type Checks = Readonly<Record<string, (trial: Trial) => Promise<void>>>;

const id = 'order-1';

/** Takes a lock, and returns the function that releases it. */
async function held({ holding }: Trial, hold: () => Promise<unknown>) {
	const [release, entered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	Object.assign(holding, { until: release.promise, entered: entered.resolve });
	const ended = hold();
	await Promise.race([entered.promise, ended]);
	holding.until = Promise.resolve();
	return {
		[Symbol.asyncDispose]: async () => {
			release.resolve();
			await ended;
		},
	};
}

/** By directory of `features/`: its checks, or why it needs none here. */
const rules: Readonly<Record<string, Checks | string>> = {
	sagas: {
		'each tenant has its own saga, signals, child and result': async ({ fleet, acme, globex }) => {
			assert.equal(await globex.pay({ id, text: 'early' }), 'early');
			assert.equal(await acme.open({ id, text: 'a' }), true);
			assert.equal(await globex.status({ id }), 'none');
			assert.equal(await globex.cancel({ id }), false);
			await assert.rejects(globex.outcome({ id }), causedBy('FLOTILLA_SAGA_NOT_FOUND'));
			assert.equal(await globex.open({ id, text: 'g' }), true);
			assert.equal(await globex.open({ id, text: 'again' }), false);
			assert.equal(await globex.outcome({ id }), 'order-1 early order-1-parcel g');
			assert.equal(await acme.pay({ id, text: 'late' }), 'queued');
			assert.equal(await acme.outcome({ id }), 'order-1 late order-1-parcel a');
			await filed(fleet, 'acme: opened a', 'globex: opened g');
		},
		'the longest id and the longest tenant fit together': async ({ fleet }) => {
			const [long, tenant] = [
				'x'.repeat(93),
				`@ ${String.fromCodePoint(...Array.from({ length: 253 }, (_, at) => 0x4e00 + at * 79))}`,
			];
			const client = officeFor(fleet, tenant);
			await client.open({ id: long, text: 'long' });
			await client.pay({ id: long, text: 'paid' });
			assert.equal(await client.outcome({ id: long }), `${long} paid ${long}-parcel long`);
		},
		'a webhook names the tenant, or fails': async ({ fleet, acme, guest }) => {
			const order = { id: 'order-2', text: 'w' };
			await guest.open({ ...order, tenant: 'acme' });
			await filed(fleet, 'acme: opened w');
			await assert.rejects(guest.pay(order), tenantRequired);
			await assert.rejects(guest.pay({ id: 'not-started-yet', text: 'w' }), tenantRequired);
			await assert.rejects(guest.open(order), tenantRequired);
			await assert.rejects(guest.cancel(order), tenantRequired);
			await assert.rejects(guest.status(order), tenantRequired);
			await assert.rejects(guest.outcome(order), tenantRequired);
			assert.equal(await guest.pay({ ...order, tenant: 'acme' }), 'queued');
			assert.equal(await acme.outcome(order), 'order-2 w order-2-parcel w');
			await assert.rejects(guest.pay({ ...order, tenant: '' }), causedBy('FLOTILLA_INPUT_INVALID'));
		},
		'a saga for all tenants says so': async ({ acme, globex, guest }) => {
			const shared = { id: 'stocktaking', text: 's', allTenants: true };
			assert.deepEqual([await acme.open(shared), await globex.open(shared)], [true, false]);
			assert.equal(await globex.status({ id: shared.id }), 'none');
			assert.equal(await guest.pay({ id: shared.id, text: 'paid' }), 'queued');
			assert.match(await globex.outcome(shared), /^stocktaking paid/);
		},
		'operators see and address each saga, and users cannot type its address': async (trial) => {
			const { fleet, acme, globex, guest } = trial;
			for (const client of [acme, globex]) await client.open({ id: 'order-3', text: 'o' });
			const sagas = adminClient(SagasAdmin, fleet);
			const { items } = await sagas.list({ idPrefix: 'order-3' });
			assert.deepEqual(items.map(({ tenant }) => tenant).sort(), ['acme', 'globex']);
			const address = { id: items.find(({ tenant }) => tenant === 'acme')?.id ?? '' };
			for (const client of [globex, guest]) assert.equal(await client.status(address), 'none');
			await sagas.terminate(address);
			assert.equal(await acme.status({ id: 'order-3' }), 'terminated');
			assert.equal(await globex.status({ id: 'order-3' }), 'running');
		},
	},
	'event-sourcing': {
		'each tenant has its own stream, snapshots and history': async ({ fleet, acme, globex }) => {
			for (const text of ['1', '2', '3']) {
				const versions = await Promise.all([
					acme.note({ id, text: `a${text}` }),
					globex.note({ id, text: `g${text}` }),
				]);
				assert.deepEqual(versions, [Number(text), Number(text)]);
			}
			assert.deepEqual(await acme.notes({ id }), ['a1', 'a2', 'a3']);
			assert.deepEqual(await globex.history({ id }), ['g1', 'g2', 'g3']);
			const selection = { aggregate: 'file', id, tenant: 'globex', count: 1 };
			const { items } = await adminClient(AggregatesAdmin, fleet).show(selection);
			assert.deepEqual(items[0]?.state, ['g1', 'g2', 'g3']);
			assert.deepEqual(await damageIn(fleet), []);
		},
		'a webhook names the tenant, or fails': async ({ fleet, acme, guest }) => {
			await assert.rejects(guest.note({ id, text: 'paid' }), tenantRequired);
			await assert.rejects(guest.notes({ id }), tenantRequired);
			assert.equal(await guest.note({ id, text: 'paid', tenant: 'acme' }), 4);
			assert.equal((await acme.notes({ id })).at(-1), 'paid');
			await filed(fleet, 'acme: paid');
		},
		'no id reaches another tenant': async ({ fleet, globex, guest }) => {
			for (const forged of [`${id}@tenant=acme`, `${id}@tenant=acme@tenant=`]) {
				for (const client of [guest, globex, officeFor(fleet, 'globex@tenant=acme')])
					assert.equal(await client.note({ id: forged, text: 'forged' }), 1);
			}
			assert.equal(await guest.note({ id: 'own', text: 'of a guest' }), 1);
			assert.deepEqual(await globex.notes({ id: 'own' }), []);
		},
	},
	events: {
		'a failing event holds up only the key of its tenant': async (trial) => {
			const { fleet, acme, globex, rejected } = trial;
			rejected.add('a1');
			await acme.post({ id, text: 'a1' });
			await acme.post({ id, text: 'a2' });
			await globex.post({ id, text: 'g1' });
			assert.deepEqual(await filed(fleet, 'globex: g1'), ['globex: g1']);
			rejected.clear();
			assert.deepEqual(await filed(fleet, 'acme: a2'), ['globex: g1', 'acme: a1', 'acme: a2']);
			const { items } = await adminClient(EventsAdmin, fleet).log({ key: id });
			const shown = items.map(({ orderingKey, tenant }) => `${tenant} ${orderingKey}`);
			assert.deepEqual(shown, ['acme order-1', 'acme order-1', 'globex order-1']);
		},
		'an erasure reaches only the person of its tenant': async ({ fleet, acme, globex }) => {
			await acme.join({ id: 'ada', text: 'Ada of acme' });
			await globex.join({ id: 'ada', text: 'Ada of globex' });
			await acme.forget({ id: 'ada' });
			await filed(fleet, 'acme: forgotten');
			await globex.join({ id: 'ada', text: 'Ada again' });
			await filed(fleet, 'globex: Ada again');
			for (const client of [acme, globex]) await client.post({ id: 'ada', text: 'end' });
			assert.deepEqual(await acme.read({ id: 'ada' }), ['erased']);
			assert.deepEqual(await globex.read({ id: 'ada' }), ['Ada of globex', 'Ada again']);
		},
		'an erasure that would miss data of its person fails': async ({ acme, guest }) => {
			await assert.rejects(guest.forget({ id: 'ada' }), tenantRequired);
			await guest.join({ id: 'eve', text: 'Eve before her sign-in' });
			await assert.rejects(acme.forget({ id: 'eve' }), tenantRequired);
		},
	},
	'event-streaming': {
		'a reader gets the events of its tenant': async ({ acme, globex, guest }) => {
			await guest.post({ id, text: 'n' });
			await acme.post({ id, text: 'a' });
			await globex.post({ id, text: 'g' });
			for (const client of [acme, globex]) await client.post({ id, text: 'end' });
			for (const key of [id, '']) {
				assert.deepEqual(await globex.read({ id: key }), ['g']);
				assert.deepEqual(await guest.read({ id: key, tenant: 'acme' }), ['a']);
				assert.deepEqual(await acme.read({ id: key, allTenants: true }), ['n', 'a', 'g']);
				await assert.rejects(guest.read({ id: key }), tenantRequired);
			}
		},
	},
	projections: {
		'a projection gets the events of all tenants, each with its tenant': async (trial) => {
			for (const client of [trial.acme, trial.globex]) await client.post({ id, text: 'p' });
			assert.deepEqual(await trial.guest.projected(), ['acme: p', 'globex: p']);
		},
	},
	jobs: {
		'a failing job holds up only the key of its tenant': async (trial) => {
			const { fleet, acme, globex, rejected } = trial;
			rejected.add('a1');
			await acme.send({ id, text: 'a1' });
			await acme.send({ id, text: 'a2' });
			await globex.send({ id, text: 'g1' });
			assert.deepEqual(await filed(fleet, 'globex: g1'), ['globex: g1']);
		},
		'a job key replaces only the job of its tenant': async ({ fleet, acme, globex }) => {
			await Promise.all([acme, globex].map((client) => client.remind({ id, text: 'r' })));
			await filed(fleet, 'acme: r', 'globex: r');
		},
	},
	locks: {
		'each tenant has its own lock': async (trial) => {
			const { fleet, acme, globex, guest } = trial;
			const busy = { code: 'FLOTILLA_LOCK_BUSY' };
			await using _ = await held(trial, () => acme.hold({ id }));
			await globex.hold({ id });
			await assert.rejects(acme.hold({ id }), busy);
			await assert.rejects(guest.hold({ id, tenant: 'acme' }), busy);
			await assert.rejects(guest.hold({ id }), tenantRequired);
			await guest.hold({ id: `${id}@tenant=acme` });
			const { items } = await adminClient(LocksAdmin, fleet).list({});
			assert.deepEqual(
				items.map(({ name, tenant }) => [name, tenant]),
				[[id, 'acme']],
			);
		},
		'a lock for all tenants says so': async (trial) => {
			const shared = { id: 'printer', allTenants: true };
			await using _ = await held(trial, () => trial.acme.hold(shared));
			for (const client of [trial.globex, trial.guest])
				await assert.rejects(client.hold(shared), { code: 'FLOTILLA_LOCK_BUSY' });
		},
	},
	crdt: {
		'each tenant has its own values and keys': async ({ acme, globex, guest }) => {
			for (const client of [acme, acme, globex]) await client.visit({ id });
			await guest.visit({ id: 'home' });
			assert.deepEqual(await globex.visits({ id }), { keys: [id], count: 1, total: 1 });
			await globex.unlist({ id });
			assert.deepEqual(await acme.visits({ id }), { keys: [id], count: 2, total: 2 });
			assert.deepEqual(await guest.visits({ id }), { keys: ['home'], count: 0, total: 1 });
		},
		'a job without a tenant names one, or fails': async ({ guest, reports }) => {
			await guest.sendReport({ id });
			await guest.sendReport({ id, tenant: 'acme' });
			await eventually(async () =>
				assert.deepEqual(reports.toSorted(), [2, 'FLOTILLA_TENANT_REQUIRED']),
			);
		},
	},
	'two-phase-commit': {
		'the same idempotency key commits once for each tenant': async ({ fleet, acme, globex }) => {
			for (const client of [acme, globex, acme])
				await client.both({ text: 'b' }, { idempotencyKey: id });
			assert.deepEqual(await filed(fleet, 'globex: b'), ['acme: b', 'globex: b']);
		},
	},
	connectors: 'needs a broker: tests/features/brokers/testing-suite.ts',
	bucket: 'a file has its tenant: tests/features/files/checks.ts',
	sessions: 'a session has its tenant: features/sessions/stored-sessions.test.ts',
	byzantine: 'its state is that of the service, like its tables',
	consensus: 'stores bytes, and no id of a caller',
	replication: 'replicates whole databases',
	shards: 'needs several servers: tests/features/shards',
};

/** The same app, with `allTenants: true` in each declaration. */
const shared: Checks = {
	'an aggregate is one': async ({ fleet, acme, globex, guest }) => {
		for (const client of [acme, globex, guest]) await client.note({ id: 'stock', text: 'n' });
		assert.deepEqual(await globex.notes({ id: 'stock' }), ['n', 'n', 'n']);
		assert.deepEqual(await damageIn(fleet), []);
	},
	'events keep one order, and reach every reader': async (trial) => {
		const { fleet, acme, globex, guest, rejected } = trial;
		rejected.add('a');
		await acme.post({ id, text: 'a' });
		await guest.post({ id, text: 'w' });
		await guest.post({ id, text: 'end' });
		for (const client of [globex, guest]) assert.deepEqual(await client.read({ id }), ['a', 'w']);
		rejected.clear();
		const order = (await filed(fleet, 'undefined: end')).filter((one) => !one.endsWith(' n'));
		assert.deepEqual(order, ['acme: a', 'undefined: w', 'undefined: end']);
	},
	'a person is one': async ({ acme, globex, guest }) => {
		await guest.join({ id: 'ada', text: 'Ada' });
		await acme.join({ id: 'ada', text: 'Ada' });
		await globex.forget({ id: 'ada' });
		await guest.post({ id: 'ada', text: 'end' });
		assert.deepEqual(await acme.read({ id: 'ada' }), ['erased', 'erased']);
	},
	'a CRDT is one': async ({ acme, globex, guest }) => {
		for (const client of [acme, globex]) await client.visit({ id });
		assert.deepEqual(await guest.visits({ id }), { keys: [id], count: 2, total: 2 });
	},
};

/** Verifies the hash chain of the office. */
export async function damageIn(fleet: Fleet, service = 'office'): Promise<readonly string[]> {
	const aggregates = adminClient(AggregatesAdmin, fleet);
	const findings: string[] = [];
	for (let from: Parameters<typeof aggregates.verify>[0]['from']; !from?.isDone;) {
		const { items } = await aggregates.verify({ from }, { service });
		const { service: _, ...step } = items[0] ?? assert.fail(`'${service}' has no aggregates.`);
		from = step;
		findings.push(...from.findings);
	}
	return findings;
}

function tryChecks(name: string, checks: Checks, { engine, options, sharing }: Way): void {
	test(name, options, async (t) => {
		await using opened = new AsyncDisposableStack();
		const state: Pick<Trial, 'rejected' | 'holding' | 'reports'> = {
			rejected: new Set(),
			holding: {},
			reports: [],
		};
		const app = office({
			...(sharing && { sharing }),
			rejected: state.rejected,
			onReport: (visits) => state.reports.push(visits),
			whileHolding: async () => {
				state.holding.entered?.();
				await state.holding.until;
			},
		});
		const place = await newPlace(opened, engine);
		const fleet = opened.use(await runAt(place, app, { limits: { eventsPerSnapshot: 2 } }));
		const [acme, globex] = [officeFor(fleet, 'acme'), officeFor(fleet, 'globex')];
		const trial = { ...state, fleet, acme, globex, guest: officeFor(fleet) };
		for (const [behaviour, check] of Object.entries(checks))
			await t.test(behaviour, () => check(trial));
	});
}

interface Way extends Pick<OfficeOptions, 'sharing'> {
	readonly engine: Engine;
	readonly options: TestOptions;
}

export function tryEveryFeature(engine: Engine, options: TestOptions = {}): void {
	test('every built-in feature says how it treats tenants', options, () => {
		const features = new URL('../../../packages/flotilla/src/features', import.meta.url);
		assert.deepEqual(Object.keys(rules).sort(), readdirSync(features).sort());
	});
	for (const [feature, checks] of Object.entries(rules)) {
		if (typeof checks !== 'string') tryChecks(feature, checks, { engine, options });
	}
	tryChecks('declared for all tenants', shared, { engine, options, sharing: { allTenants: true } });
}
