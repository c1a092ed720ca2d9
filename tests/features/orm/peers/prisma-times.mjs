// Prisma's times beside those of plain SQL, as subtests on a running bookshop whose database is not on UTC.
import assert from 'node:assert/strict';
import { z } from 'zod';
import { db } from './prisma-shelf.mjs';

/** Summer, winter, a day that differs from the local one, a skipped and a repeated local hour, and an offset with seconds. */
const instants = [
	'2026-07-01T12:00:00.000Z',
	'2026-01-15T23:59:59.999Z',
	'2026-01-01T00:30:00.010Z',
	'2026-03-08T02:30:00.000Z',
	'2026-11-01T04:00:00.000Z',
	'1880-06-01T12:00:00.000Z',
].map((text) => new Date(text));

function timesOf(at) {
	const [day, time] = at.toISOString().split('T');
	const [midnight, ofDay] = [new Date(day), new Date(`1970-01-01T${time}`)];
	const lists = { instants: [at, at], locals: [at], days: [midnight] };
	return { instant: at, local: at, day: midnight, time: ofDay, zoned: ofDay, ...lists };
}

const select = Object.fromEntries(Object.keys(timesOf(instants[0])).map((name) => [name, true]));
const clients = {
	directly: (t, work) => work(db(t)),
	'in $transaction': (t, work) => db(t).$transaction(work),
};

export async function behaviours(t, shop) {
	for (const [way, use] of Object.entries(clients)) {
		await t.test(`times are exact in another zone than UTC, ${way}`, async () => {
			for (const at of instants) {
				await shop.tx(async (t) => {
					await t.run`delete from moments`;
					await t.run`
						insert into moments (id, instant, local, day, time, zoned, instants, locals, days)
						select 'sql', at, utc, utc::date, utc::time, at::timetz, array[at, at], array[utc], array[utc::date]
						from cast(${at} as timestamptz) as at, timezone('UTC', at) as utc`;
					await use(t, (client) => check(t, client, at));
				});
			}
		});
	}

	await t.test('defaults are the present time, and plain SQL keeps the zone of the server', () =>
		shop.tx(async (t) => {
			const made = await db(t).moment.create({ data: { id: 'defaults' } });
			const Stored = z.object({ created: z.date(), updated: z.date(), zone: z.string() });
			const { created, updated, zone } = await t.one(Stored)`
				select created, updated, current_setting('timezone') as zone from moments where id = 'defaults'`;
			for (const at of [made.created, made.updated, made.stamped, created, updated])
				assert.ok(Math.abs(at - Date.now()) < 600_000, at.toISOString());
			assert.equal(zone, 'America/St_Johns');
		}),
	);
}

async function check(t, client, at) {
	const times = timesOf(at);
	assert.deepEqual(await client.moment.findUnique({ where: { id: 'sql' }, select }), times);
	assert.deepEqual(await client.moment.create({ data: { id: 'prisma', ...times }, select }), times);
	await client.$executeRaw`
		insert into moments (id, instant, local, day, time, zoned, instants, locals, days)
		values ('raw', ${at}, ${at}, ${at}, ${at}, ${at}, ${[at, at]}, ${[at]}, ${[at]})`;
	const kinds = await t.all(z.object({}))`
		select distinct instant, local, day, time, timezone('UTC', zoned), instants, locals, days from moments`;
	assert.equal(kinds.length, 1);
	const filters = [
		{ instant: at },
		{ instant: { in: [at, new Date(0)] } },
		{ instant: { gte: at, lt: new Date(at.getTime() + 1) } },
		{ instants: { has: at } },
		{ local: at, day: times.day, time: times.time },
	];
	for (const where of filters) assert.equal(await client.moment.count({ where }), 3);
	assert.deepEqual((await client.moment.aggregate({ _max: { instant: true } }))._max.instant, at);
	assert.deepEqual(
		await client.$queryRaw`select distinct instant, instants from moments where instant = ${at}`,
		[{ instant: at, instants: [at, at] }],
	);
}
