// Opens the data that `freeze.ts` has left, whose ids have no tenants.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestOptions, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { AggregatesAdmin, adminClient, SagasAdmin, WorkAdmin } from 'flotilla/admin';
import { type Engine, newPlace } from '../../upgrades/released/frozen-data.ts';
import { thaw } from '../../upgrades/released/reopen.ts';
import { damageIn } from './rules.ts';
import { office } from './testing-office.ts';
import { filed, officeFor, runAt, tenantRequired } from './testing-tenants.ts';

const version = '29348c29';
const other = 'glöbex@100%';

export function reopenWithTenants(kind: Engine, options: TestOptions = {}): void {
	test(`each tenant finds the data that ${version} has stored for it`, options, async (t) => {
		await using opened = new AsyncDisposableStack();
		const archive = join(import.meta.dirname, `${version}-${kind}.tar.gz`);
		const rejected = new Set(['stuck event', 'stuck job']);
		const place = await thaw(t, opened, { version, kind, archive });
		const fleet = opened.use(await runAt(place, office({ rejected })));
		const [acme, globex] = [officeFor(fleet, 'acme'), officeFor(fleet, other)];
		const guest = officeFor(fleet);

		await t.test('waiting events and jobs keep the order of their tenant', async () => {
			await acme.post({ id: 'key', text: 'third event' });
			await acme.send({ id: 'key', text: 'third job' });
			const early = await filed(fleet, `${other}: event of globex`, `${other}: job of globex`);
			assert.doesNotMatch(early.join(), /acme: \w+ (event|job)/);
			rejected.clear();
			const all = await filed(fleet, 'acme: third event', 'acme: third job');
			for (const work of ['event', 'job']) {
				assert.deepEqual(
					all.filter((text) => text.endsWith(work)),
					['stuck', 'second', 'third'].map((place) => `acme: ${place} ${work}`),
				);
			}
			await acme.post({ id: 'key', text: 'end' });
			const posts = ['stuck event', 'second event', 'third event'];
			assert.deepEqual(await acme.read({ id: 'key' }), posts);
		});

		await t.test('sagas continue, and another tenant gets its own', async () => {
			const id = 'of-acme';
			assert.equal(await globex.status({ id }), 'none');
			await assert.rejects(guest.pay({ id, text: 'lost' }), tenantRequired);
			assert.equal(await acme.open({ id, text: 'again' }), false);
			assert.equal(await globex.open({ id, text: 'g' }), true);
			await guest.pay({ id, text: 'paid', tenant: 'acme' });
			assert.equal(await acme.outcome({ id }), 'of-acme paid of-acme-parcel a');
			assert.equal(await globex.status({ id }), 'running');
			const { items } = await adminClient(SagasAdmin, fleet).show({ id });
			assert.equal(items[0]?.tenant, 'acme');
			const all = await filed(fleet, 'acme: opened stuck');
			assert.equal(all.filter((text) => text === 'acme: opened a').length, 1);
		});

		await t.test('a saga without a tenant stays within reach', async () => {
			assert.equal(await acme.pay({ id: 'of-nobody', text: 'paid' }), 'queued');
			assert.equal(await guest.outcome({ id: 'of-nobody' }), 'of-nobody paid of-nobody-parcel n');
		});

		await t.test(
			'an early signal reaches none of several tenants, and their sagas say so',
			async () => {
				const id = 'early';
				await assert.rejects(guest.open({ id, text: 'n' }), tenantRequired);
				for (const [client, text] of [
					[globex, 'g'],
					[acme, 'a'],
				] as const) {
					assert.equal(await client.open({ id, text }), true);
					assert.equal(await client.status({ id }), 'failed');
				}
				const work = adminClient(WorkAdmin, fleet);
				const { items } = await work.list({ kind: 'saga', state: 'failed' });
				assert.equal(items.filter(({ error }) => /send them again/.test(error)).length, 2);
				await acme.pay({ id, text: 'resent' });
				await work.retry({ kind: 'saga', id: 'early@tenant=acme' }, { service: 'office' });
				assert.equal(await acme.outcome({ id }), 'early resent early-parcel a');
				await guest.open({ id, text: 'n', allTenants: true });
				const hasTaken = async (): Promise<boolean> => {
					const { items } = await adminClient(SagasAdmin, fleet).show({ id });
					return JSON.stringify(items).includes('prepaid');
				};
				while (!(await hasTaken())) await setTimeout(20);
				assert.equal(await acme.outcome({ id }), 'early resent early-parcel a');
				assert.equal(await globex.status({ id }), 'failed');
			},
		);

		await t.test('aggregates continue, and their hash chain holds', async () => {
			const id = 'of-acme';
			assert.equal(await acme.note({ id, text: 'new' }), 3);
			assert.equal(await globex.note({ id, text: 'own' }), 1);
			assert.deepEqual(await acme.history({ id }), ['first', 'by a webhook', 'new']);
			await assert.rejects(guest.notes({ id }), tenantRequired);
			assert.deepEqual(await globex.notes({ id: 'of-globex' }), ['own']);
			assert.deepEqual(await acme.notes({ id: 'of-globex' }), []);
			for (const client of [acme, globex, guest]) {
				assert.deepEqual(await client.notes({ id: 'of-nobody' }), ['catalog']);
				assert.deepEqual(await client.notes({ id: 'of-both' }), ['one', 'two']);
			}
			assert.deepEqual(await damageIn(fleet), []);
		});

		await t.test('an export takes the tenants along', async () => {
			const service = { service: 'office' };
			const { items } = await adminClient(AggregatesAdmin, fleet).export({}, service);
			const copy = opened.use(await runAt(await newPlace(opened, kind), office()));
			const lines = items.map((event) => JSON.stringify(event));
			await adminClient(AggregatesAdmin, copy).import({ lines }, service);
			const notesOf = (tenant: string, id: string) => officeFor(copy, tenant).notes({ id });
			assert.deepEqual(await notesOf('acme', 'of-acme'), ['first', 'by a webhook', 'new']);
			assert.deepEqual(await notesOf(other, 'of-acme'), ['own']);
			assert.deepEqual(await notesOf('acme', 'of-globex'), []);
			assert.deepEqual(await notesOf(other, 'of-both'), ['one', 'two']);
			assert.deepEqual(await damageIn(copy), []);
		});

		await t.test('only its tenant erases a person, who then stays erased', async () => {
			await globex.forget({ id: 'ada' });
			await acme.join({ id: 'bob', text: 'Bob is back' });
			await globex.join({ id: 'bob', text: 'Bob of globex' });
			for (const id of ['ada', 'bob']) await acme.post({ id, text: 'end' });
			await globex.post({ id: 'bob', text: 'end' });
			assert.deepEqual(await acme.read({ id: 'ada' }), ['Ada of acme']);
			assert.deepEqual(await acme.read({ id: 'bob' }), ['erased', 'erased']);
			assert.deepEqual(await globex.read({ id: 'bob' }), ['Bob of globex']);
			await filed(fleet, `${other}: Bob of globex`);
			await assert.rejects(guest.forget({ id: 'ada' }), tenantRequired);
			await acme.forget({ id: 'ada' });
			assert.deepEqual(await acme.read({ id: 'ada' }), ['erased']);
		});

		await t.test('the tokens of a lock keep growing', async () => {
			assert.ok((await acme.hold({ id: 'report' })) > 5);
		});

		await t.test('CRDTs continue from their values', async () => {
			const id = 'acme/home';
			await acme.visit({ id });
			assert.deepEqual(await acme.visits({ id }), { keys: [id, 'home'], count: 2, total: 3 });
			assert.deepEqual(await guest.visits({ id: 'home' }), {
				keys: [id, 'home'],
				count: 1,
				total: 2,
			});
			await acme.unlist({ id });
			assert.deepEqual(await acme.visits({ id }), { keys: ['home'], count: 0, total: 3 });
		});
	});
}
