// Version 2 stores the events of aggregates and of persons so that version 1 can read them, and so that an erasure still holds.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { type App, app, contract, olderVersion, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { type Fleet, run } from 'flotilla/run';
import { z } from 'zod';
import { damageIn } from '../../features/tenants/rules.ts';

const Id = z.object({ id: z.string() });
const Gift = Id.extend({ amount: z.int(), name: z.string().optional() });
type Gift = z.infer<typeof Gift>;
const Donor = z.object({ donor: z.string() });
const CentGift = Donor.extend({ cents: z.int(), title: z.string().optional() });
type CentGift = z.infer<typeof CentGift>;

const up = ({ id, amount, name }: Gift): CentGift => ({
	donor: id,
	cents: amount * 100,
	...(name && { title: name }),
});
const down = ({ donor, cents, title }: CentGift): Gift => ({
	id: donor,
	amount: cents / 100,
	...(title && { name: title }),
});

const operations = {
	commands: { give: { input: Gift }, forget: { input: Id } },
	queries: { gifts: { input: Id, output: z.array(z.string()) } },
};
const firstWith = (fields: readonly ['name'] | undefined) =>
	contract('gifts', {
		version: 1,
		...operations,
		events: {
			given: { data: Gift, key: 'id', ...(fields && { personal: { of: 'id', fields } }) },
			forgotten: { data: Id, key: 'id', erases: true },
		},
	});
const First = firstWith(['name']);
const Second = contract('gifts', {
	version: 2,
	...operations,
	events: {
		given: {
			data: CentGift,
			key: 'donor',
			personal: { of: 'donor', fields: ['title'] },
			from: [(old) => up(Gift.parse(old))],
		},
		forgotten: {
			data: Donor,
			key: 'donor',
			erases: true,
			from: [({ id }) => ({ donor: id })],
		},
	},
});

const texts = { state: z.array(z.string()), initial: [] };
const textOf = ({ cents, title = 'nobody' }: CentGift): string => `${cents} of ${title}`;

function first(): App {
	const Donors = aggregate('donor', {
		...texts,
		events: { given: Gift },
		evolve: { given: (all, gift) => [...all, textOf(up(gift))] },
	});
	return app('gifts', [
		service(First, { migrations: [], aggregates: [Donors] }, ({ tx, read }) => ({
			commands: {
				give: (given) =>
					tx(async (t) => void (await Donors.change(t, given.id, () => [{ given }]))),
				forget: (donor) => tx((t) => t.emit.forgotten(donor)),
			},
			queries: { gifts: ({ id }) => read(async (t) => (await Donors.at(t, id)).state) },
		})),
		thanks(First, () => {}),
	]);
}

/** Its subscriber gets nothing, so each event waits. */
function second(Older = First): App {
	const Donors = aggregate('donor', {
		...texts,
		events: { given: CentGift },
		evolve: { given: (all, gift) => [...all, textOf(gift)] },
	});
	return app('gifts', [
		service(Second, { migrations: [], aggregates: [Donors] }, ({ tx, read }) => ({
			commands: {
				give: (gift) =>
					tx(async (t) => void (await Donors.change(t, gift.id, () => [{ given: up(gift) }]))),
				forget: ({ id }) => tx((t) => t.emit.forgotten({ donor: id })),
			},
			queries: { gifts: ({ id }) => read(async (t) => (await Donors.at(t, id)).state) },
		})),
		olderVersion(Older, Second, {
			given: { data: down },
			forgotten: { data: ({ donor }) => ({ id: donor }) },
		}),
		thanks(Older, () => assert.fail('not yet')),
	]);
}

const Thanks = contract('thanks', { version: 1, queries: { sent: { output: z.array(Gift) } } });

function thanks(Gifts: typeof First, reach: () => void) {
	const sent: Gift[] = [];
	return service(Thanks, { needs: { gifts: Gifts }, migrations: [] }, () => ({
		queries: { sent: () => sent },
		on: {
			gifts: {
				given: (gift) => {
					reach();
					sent.push(gift);
				},
				forgotten: reach,
			},
		},
	}));
}

async function within(
	dataDir: string,
	release: App,
	work: (fleet: Fleet) => Promise<void>,
): Promise<void> {
	await using fleet = await run(release, {
		dataDir,
		logLevel: 'error',
		limits: { eventsPerSnapshot: 1 },
	});
	await work(fleet);
}

async function giveAndForget(fleet: Fleet): Promise<void> {
	const gifts = fleet.client(Second);
	await gifts.give({ id: 'ada', amount: 1, name: 'Ada' });
	await gifts.give({ id: 'bob', amount: 2, name: 'Bob' });
	await gifts.forget({ id: 'bob' });
	assert.deepEqual(await gifts.gifts({ id: 'ada' }), ['100 of Ada']);
	assert.deepEqual(await gifts.gifts({ id: 'bob' }), ['200 of nobody']);
}

test('a rollback delivers and replays the events of an aggregate, without the fields of an erased person', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'older-forms-'));
	await within(data.path, second(), giveAndForget);
	await within(data.path, first(), async (fleet) => {
		const gifts = fleet.client(First);
		assert.deepEqual(await gifts.gifts({ id: 'bob' }), ['200 of nobody']);
		while ((await fleet.client(Thanks).sent()).length < 2) await setTimeout(20);
		assert.deepEqual(
			(await fleet.client(Thanks).sent()).toSorted((a, b) => a.amount - b.amount),
			[
				{ id: 'ada', amount: 1, name: 'Ada' },
				{ id: 'bob', amount: 2 },
			],
		);
		await gifts.give({ id: 'ada', amount: 3, name: 'Ada' });
		assert.deepEqual(await gifts.gifts({ id: 'ada' }), ['100 of Ada', '300 of Ada']);
		await gifts.forget({ id: 'ada' });
	});
	await within(data.path, second(), async (fleet) => {
		assert.deepEqual(await fleet.client(Second).gifts({ id: 'ada' }), [
			'100 of nobody',
			'300 of nobody',
		]);
		assert.deepEqual(await damageIn(fleet, 'gifts'), []);
	});
});

test('an event keeps its new form if the older one would take personal data past an erasure', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'older-forms-'));
	await within(data.path, second(firstWith(undefined)), giveAndForget);
});
