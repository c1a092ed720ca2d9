import assert from 'node:assert/strict';
import { type Simulation, selectFaults, simulation, type World } from '@flotilla/simulator';
import { Appointments } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
/** Clocks may be wrong by so much, that of the database too. */
const DRIFT_MAX = 0.05;

/** Patients get the reminders of their appointments at once, one after another. */
export const reminders: Simulation = simulation(
	'every appointment has one reminder',
	app,
	{ instances: 3 },
	(world) => book(world, () => 0),
);

/** They get them later. A clock that jumps by an hour would make that early or late, and nobody could detect it. */
export const laterReminders: Simulation = simulation(
	'no reminder comes early',
	app,
	{ instances: 3, faults: selectFaults('all').filter((name) => name !== 'clock.jump') },
	async (world) => {
		// A run that is late takes the place of those that were missed, so no period has two.
		world.always('the practice opens once in each period', 'appointments', (rows) => {
			assert.deepEqual(rows`select period from openings group by period having count(*) > 1`, []);
		});
		const openings = (): number => world.rows('appointments')`select period from openings`.length;
		await book(world, () => Math.floor(world.random.next() * 20_000));
		await world.healed();
		const before = openings();
		world.eventually('the practice opens again and again', () => openings() > before + 1);
	},
);

async function book(world: World, delayMs: () => number): Promise<void> {
	/** When each reminder is due at the earliest, in the time of the world. */
	const dueMs = new Map<string, number>();
	const mailed = new Set<string>();
	const orderOf = new Map<string, string[]>();
	world.double('https://mail.example', async (request) => {
		const id = request.headers.get('idempotency-key') ?? '';
		assert.ok(world.nowMs() >= (dueMs.get(id) ?? Infinity), `${id} is early`);
		mailed.add(id);
		world.sometimes('the mail server is unavailable', world.random.next() < 0.2);
		return new Response(null, { status: world.random.next() < 0.2 ? 503 : 202 });
	});
	world.always('nobody is reminded twice', 'mailer', (rows) => {
		assert.deepEqual(rows`select id from sent group by id having count(*) > 1`, []);
	});
	world.eventually('every appointment has one reminder', () => {
		const sent = world.rows('mailer')`select id from sent order by id`;
		const booked = world.rows('appointments')`select id from appointments order by id`;
		assert.deepEqual(sent, booked);
		for (const id of dueMs.keys()) assert.ok(mailed.has(id), `${id} is lost`);
		assert.deepEqual(
			world.rows(
				'appointments',
			)`select id from flotilla_jobs where state in ('behind', 'failed', 'rejected') or failed_attempts > 0 or id not like 'every/%'`,
			[],
		);
	});
	world.eventually('reminders that are due at once come in the order of the appointments', () => {
		for (const [patient, ids] of orderOf) {
			const sent = world.rows('mailer')`
				select id from sent where patient = ${patient} order by rowid`;
			assert.deepEqual(
				sent.map(({ id }) => id),
				ids,
			);
		}
	});
	await world.times(4, async (number) => {
		const patient = `patient-${number}`;
		const client = world.client(Appointments);
		const ids: string[] = [];
		for (let count = 0; count < 6; count++) {
			await world.sleep(world.random.next() * 4_000);
			const id = `${patient}-${count}`;
			const remindAfterMs = delayMs();
			dueMs.set(id, world.nowMs() + remindAfterMs * (1 - DRIFT_MAX));
			await world.retry(() =>
				client.book({ id, patient, remindAfterMs }, { idempotencyKey: `book ${id}` }),
			);
			ids.push(id);
			if (remindAfterMs > 0) continue;
			orderOf.set(patient, ids);
		}
	});
}
