import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { isFlotillaError } from 'flotilla';
import { Members } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const versions = { old: app, new: import.meta.resolve('./doubled.ts') };

/** Clerks stamp the same cards while a version with another `evolve` replaces the first. */
export const cards: Simulation = simulation(
	'a card is the sum of its stamps',
	versions,
	{ instances: 2, forMs: 12_000 },
	stampCards,
);

/** Members are erased while their names are on the way to a subscriber. */
export const erasures: Simulation = simulation(
	'an erased member stays erased',
	app,
	{ instances: 2, forMs: 12_000 },
	eraseMembers,
);

export const membersInOneProcess: Simulation = simulation(
	'cards and erasures in one process',
	app,
	{ instances: 'one process', forMs: 12_000 },
	async (world) => void (await Promise.all([stampCards(world), eraseMembers(world)])),
);

async function stampCards(world: World): Promise<void> {
	const client = world.client(Members);
	/** The versions that each acknowledged command has appended to a card. */
	const appended = { a: [] as number[], b: [] as number[] };
	const look = async (id: string, version?: number) => {
		const card = await world.retry(() => client.card({ id, version }));
		assert.equal(card.points, (version ?? card.version) * card.worth, 'a state equals a replay');
		return card;
	};
	await world.times(3, async (clerk) => {
		for (let count = 0; count < 6; count++) {
			const id = count % 3 === 2 ? 'b' : 'a';
			const expect = clerk === 0 ? (await look(id)).version : undefined;
			await world.sleep(count * 2_000 - Math.min(world.nowMs(), count * 2_000));
			const times = count === 0 ? 50 : 1 + clerk;
			const options = { idempotencyKey: `${clerk}-${count}` };
			const stamped = await world.retry(() => client.try.stamp({ id, times, expect }, options));
			world.sometimes('a clerk has a stale version', !stamped.ok);
			if (!stamped.ok) continue;
			const { version, points, worth } = stamped.value;
			assert.equal(points, version * worth, 'a state equals a replay');
			if (expect !== undefined) assert.equal(version, expect + times);
			appended[id].push(...Array.from({ length: times }, (_, index) => version - index));
			await look(id, version - 1);
		}
	});
	await world.healed();
	for (const [id, found] of Object.entries(appended)) {
		const all = Array.from({ length: (await look(id)).version }, (_, index) => index + 1);
		assert.deepEqual(
			found.sort((left, right) => left - right),
			all,
			'each version has one command',
		);
	}
	await world.retry(() => client.stamp({ id: 'last', times: 1 }, { idempotencyKey: 'last' }));
	world.eventually('the log has each stream in order, and is sealed', () => {
		assert.deepEqual(
			world.rows('members')`
			select later.id from flotilla_log as later left join flotilla_log as earlier
				on earlier.stream = later.stream and earlier.version = later.version - 1
			where later.stream is not null and (later.position is null or later.position < earlier.position
				or later.emitted_at_ms < earlier.emitted_at_ms
				or later.position > (select coalesce(max(position), 0) from flotilla_seals))`,
			[],
		);
	});
}

async function eraseMembers(world: World): Promise<void> {
	const client = world.client(Members);
	const sign = (id: string, person: string, name: string, idempotencyKey = id) =>
		world.retry(() =>
			client.try.sign({ id, person, name }, { idempotencyKey }).catch((error) => {
				if (!isFlotillaError(error, 'FLOTILLA_RESULT_ERASED')) throw error;
			}),
		);
	await sign('kept', 'kept', 'Kim');
	await world.times(8, async (number) => {
		const person = `p${number}`;
		await world.sleep(world.random.next() * 10_000);
		await sign(`${person}-1`, person, 'Secret');
		await Promise.all([
			// The rejection quotes the name, and is recorded in a separate transaction.
			sign(`${person}-1`, person, 'Secret', `${person}-again`),
			sign(`${person}-2`, person, 'Secret'),
			world.retry(() => client.forget({ person }, { idempotencyKey: person })),
		]);
		for (const id of [`${person}-1`, `${person}-2`]) {
			assert.equal((await world.retry(() => client.card({ id }))).name, undefined);
		}
	});
	world.eventually('only the other name is left', () => {
		const names = world.rows('letters')`select name from names`;
		assert.deepEqual([names.length, names.flatMap(({ name }) => name ?? [])], [17, ['Kim']]);
		assert.deepEqual(
			world.rows('members')`select key from flotilla_once where value like '%Secret%'`,
			[],
		);
	});
}
