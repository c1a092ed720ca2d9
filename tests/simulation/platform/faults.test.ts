import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	type FaultRecord,
	type Report,
	runSeed,
	type Simulation,
	simulation,
	type TraceEntry,
	type World,
} from '@flotilla/simulator';
import type { FaultName } from 'flotilla/engine';
import { faults } from 'flotilla/internal';
import { Bank } from './bank/contracts.ts';
import { atRandom } from './rewinds/rewinds.sim.ts';
import { projections } from './scores/scores.sim.ts';
import { movingTenants } from './shards/shards.sim.ts';
import { wallets } from './wallets/wallets.sim.ts';

/** Transfers money four times a second for the whole time of the faults, and ignores failures. */
async function transfers(world: World): Promise<void> {
	const bank = world.client(Bank);
	const inFlight: Promise<unknown>[] = [];
	for (let count = 0; count < 60; count++) {
		await world.sleep(250);
		const [from, to] = count % 2 === 0 ? ['ada', 'bob'] : ['bob', 'ada'];
		const transfer = { from: from as string, to: to as string, amount: 1 };
		const idempotencyKey = `${count}`;
		inFlight.push(world.retry(() => bank.try.transfer(transfer, { idempotencyKey })));
	}
	await Promise.all(inFlight);
}

const app = import.meta.resolve('./bank/app.ts');
const fleet = simulation('fleet', app, { instances: 2, forMs: 15_000 }, transfers);

/** The effects of a single fault in a run. */
interface Struck {
	readonly report: Report;
	readonly record: FaultRecord;
	/** The events during a lasting fault. */
	readonly during: readonly TraceEntry[];
	/** The events after the fault began. */
	readonly afterwards: readonly TraceEntry[];
}

type Check = (struck: Struck) => void;

const starts = (machine: RegExp, record: FaultRecord, entries: readonly TraceEntry[]): void => {
	const name = machine.exec(record.text)?.[1];
	assert.ok(
		entries.some(({ text }) => new RegExp(`^process \\d of ${name} starts`).test(text)),
		`${name} starts again`,
	);
};

const crossing = (entries: readonly TraceEntry[], from: readonly string[], to: readonly string[]) =>
	entries.filter(({ kind, text }) => {
		const [, sender = '', receiver = ''] = /^(\S+) → (\S+) \d+ bytes/.exec(text) ?? [];
		return kind === 'message' && from.includes(sender) && to.includes(receiver);
	});

const groups = (text: string): readonly [string[], string[]] => {
	const [, left = '', right = ''] = /^(.*) and (.*) cannot reach each other/.exec(text) ?? [];
	return [left.split(', '), right.split(', ')];
};

const isCut: Check = ({ record, during }) => {
	const [left, right] = groups(record.text);
	// Packets that were already on their way still arrive.
	const late = during.filter(({ atMs }) => atMs > record.atMs + 100);
	assert.deepEqual([...crossing(late, left, right), ...crossing(late, right, left)], []);
};

const stands: Check = ({ record, during }) => {
	const name = /^(\S+) stands/.exec(record.text)?.[1];
	const ofMachine = during.filter(({ machine, atMs }) => {
		return machine === name && atMs > record.atMs;
	});
	assert.deepEqual(ofMachine, []);
};

const strikes: Check = ({ record }) => assert.ok(record.text.length > 5);

/** Checks the effect of each fault that can strike a fleet. */
const inFleet: Partial<Readonly<Record<FaultName, Check>>> = {
	'network.delay': ({ record }) => assert.match(record.text, /^(\S+) → (\S+) is late$/),
	'network.loss': ({ record }) => assert.match(record.text, /^(\S+) → (\S+) loses$/),
	'network.reset': ({ record, afterwards }) => {
		assert.match(record.text, /^a connection of \S+ with \S+ breaks$/);
		assert.ok(afterwards.some(({ text }) => / loses its connection with .*ECONNRESET/.test(text)));
	},
	'network.half-open': ({ record, afterwards }) => {
		assert.match(record.text, /breaks on one side$/);
		assert.ok(afterwards.some(({ text }) => / loses its connection with /.test(text)));
	},
	'network.partition': isCut,
	'network.one-way-partition': ({ record, during, report }) => {
		const from = record.text.replace(/ cannot send to the others.*/, '').split(', ');
		const machines = new Set(report.entries.map(({ machine }) => machine));
		const others = [...machines].filter((name) => !from.includes(name));
		const late = during.filter(({ atMs }) => atMs > record.atMs + 100);
		assert.deepEqual(crossing(late, from, others), []);
	},
	'network.bridge': (struck) => {
		isCut(struck);
		const bridge = /but (\S+) reaches both/.exec(struck.record.text)?.[1] ?? '';
		assert.ok(!groups(struck.record.text).flat().includes(bridge));
	},
	'network.flapping': ({ record }) => assert.match(record.text, /goes down and up every \d+ ms/),
	'network.slow': ({ record }) => assert.match(record.text, /^(\S+) → (\S+) is slow$/),
	'process.crash': ({ record, afterwards }) => {
		starts(/^the process on (\S+) ends/, record, afterwards);
	},
	'process.power-loss': ({ record, afterwards }) => {
		starts(/^(\S+) loses its power/, record, afterwards);
	},
	'process.stop': ({ record, afterwards }) => {
		starts(/^(\S+) is asked to stop/, record, afterwards);
	},
	'process.pause': stands,
	'process.slow': ({ record }) => assert.match(record.text, /stalls for \d+ ms again and again/),
	'process.twin': ({ record, afterwards }) => {
		starts(/^(\S+) is started again while the old process keeps running/, record, afterwards);
		// The successor starts although the old process is still running.
		assert.ok(afterwards.every(({ text }) => !text.includes('FLOTILLA_LOCKED')));
	},
	'discovery.stale': ({ record, afterwards }) => {
		const [machine] = record.text.split(' ');
		assert.match(record.text, /knows the instances of a while ago$/);
		const reported = afterwards.map(({ text }) => text);
		assert.ok(reported.includes(`${machine} hears of other instances`));
		assert.ok(reported.includes(`${machine} connects to a-former-instance:1`));
	},
	'clock.offset': ({ record }) => assert.match(record.text, /is \d+ ms (?:ahead|behind)$/),
	'clock.drift': ({ record }) => assert.match(record.text, /goes \d\.\d\d % too (?:fast|slow)$/),
	'clock.jump': ({ record }) => assert.match(record.text, /jumps by -?\d+ ms/),
	'database.connection-lost': strikes,
	'database.commit-unknown': strikes,
	'database.serialization-failure': strikes,
	'database.slow-statement': strikes,
	'database.crash': ({ record }) => assert.match(record.text, /the database machine \S+ stops/),
	'database.rewind': ({ record }) => assert.match(record.text, /the standby of \S+ falls behind/),
	'shard.move': ({ afterwards }) =>
		assert.ok(afterwards.some(({ kind, text }) => kind === 'move' && text.includes("'clean'"))),
	'shard.mover-crash': ({ afterwards }) =>
		assert.ok(afterwards.some(({ kind, machine }) => kind === 'start' && machine === 'mover-1')),
	'shard.rival-mover': ({ afterwards }) =>
		assert.ok(afterwards.some(({ kind, machine }) => kind === 'move' && machine === 'mover-2')),
	'point.reply-lost': strikes,
	'point.delivery-repeated': strikes,
	'point.delivery-late': strikes,
	'point.cursor-unsaved': strikes,
	'point.small-batch': strikes,
	'point.outcome-unsent': strikes,
	'point.projection-rebuilt': strikes,
};

/** Simulations with what a fault strikes, where the fleet has none. */
const special: Readonly<Record<string, Simulation>> = {
	'database.rewind': atRandom,
	'shard.move': movingTenants,
	'shard.mover-crash': movingTenants,
	'shard.rival-mover': movingTenants,
	'point.outcome-unsent': wallets,
	'point.projection-rebuilt': projections,
};

/** Faults of files, which no part of a fleet uses. The disk's own tests cover them. */
const ofDevices: readonly FaultName[] = [
	'disk.slow',
	'disk.read-error',
	'disk.bit-rot',
	'disk.full',
	'disk.sync-failure',
	'disk.power-loss',
];

test('every fault has its proof', () => {
	const proved = [...Object.keys(inFleet), ...ofDevices].sort();
	assert.deepEqual(proved, Object.keys(faults).sort());
});

const SEEDS = 60;

/** The seed in which a fault struck first, if not 1. It is tried first. The test prints another one if that has changed. */
const knownSeeds: Partial<Readonly<Record<string, number>>> = {
	'network.delay': 3,
	'network.loss': 2,
	'network.half-open': 5,
	'network.partition': 3,
	'network.one-way-partition': 17,
	'network.bridge': 6,
	'network.flapping': 12,
	'process.crash': 3,
	'process.power-loss': 6,
	'process.stop': 10,
	'process.slow': 2,
	'process.twin': 2,
	'clock.drift': 2,
	'database.connection-lost': 4,
	'database.serialization-failure': 2,
	'database.crash': 3,
	'database.rewind': 6,
	'network.reset': 5,
	'shard.move': 18,
	'shard.mover-crash': 4,
	'shard.rival-mover': 3,
	'point.reply-lost': 8,
	'point.delivery-repeated': 2,
	'point.delivery-late': 3,
	'point.cursor-unsaved': 2,
	'point.projection-rebuilt': 6,
};

for (const [fault, check] of Object.entries(inFleet)) {
	test(`${fault} strikes alone, has its documented effect, and stops at the end of the faults`, async () => {
		const known = knownSeeds[fault] ?? 1;
		const seeds = Array.from({ length: SEEDS }, (_, index) => index + 1);
		// The earlier seeds must be clean too, which `--full` checks.
		for (const seed of process.env.FLOTILLA_FULL ? seeds : new Set([known, ...seeds])) {
			const struck = special[fault] ?? fleet;
			const report = await runSeed(struck, { seed, faults: [fault], entries: 50_000 });
			assert.deepEqual(report.failures, [], `seed ${seed}`);
			const healed = report.entries.findIndex(({ kind }) => kind === 'healed');
			assert.ok(healed > 0);
			const healedMs = report.entries[healed]?.atMs ?? 0;
			const traced = report.entries.filter(({ kind }) => kind === 'fault');
			assert.deepEqual(
				traced.map(({ atMs, text }) => [atMs, text]),
				report.faults.map(({ atMs, text }) => [atMs, text]),
			);
			for (const record of report.faults) {
				assert.equal(record.fault, fault);
				assert.ok(record.id.startsWith(`${fault}/`));
				assert.ok(record.atMs <= healedMs, record.id);
			}
			const [record] = report.faults;
			if (record === undefined) continue;
			check(struckBy(report, record, healedMs));
			if (seed !== known) console.log(`'${fault}': ${seed},`);
			return;
		}
		assert.fail(`it did not strike in ${SEEDS} seeds`);
	});
}

function struckBy(report: Report, record: FaultRecord, healedMs: number): Struck {
	const durationMs = Number(/\(for (\d+) ms\)/.exec(record.text)?.[1] ?? 0);
	const untilMs = Math.min(record.atMs + durationMs - 1, healedMs);
	const afterwards = report.entries.filter(({ atMs }) => atMs >= record.atMs);
	const during = afterwards.filter(({ atMs }) => atMs < untilMs);
	return { report, record, during, afterwards };
}

test('without faults none strikes, in a fleet and in one process', async () => {
	const alone: Simulation = simulation('alone', app, { instances: 'one process' }, transfers);
	for (const which of [fleet, alone]) {
		const { faults: struck, failures } = await runSeed(which, { seed: 3, faults: 'none' });
		assert.deepEqual([struck, failures], [[], []]);
	}
});

test('a run replays from the faults that it had, and without one of them is the same until then', async () => {
	let compared = 0;
	for (const seed of [1, 2, 3, 4]) {
		const whole = await runSeed(fleet, { seed, entries: 50_000 });
		const ids = whole.faults.map(({ id }) => id);
		assert.equal(new Set(ids).size, ids.length, 'each id names one occasion');
		const replayed = await runSeed(fleet, { seed, only: ids });
		assert.equal(replayed.traceHash, whole.traceHash, `seed ${seed}`);
		const left = whole.faults[Math.floor(ids.length / 2)];
		if (left === undefined) continue;
		const only = ids.filter((id) => id !== left.id);
		const without = await runSeed(fleet, { seed, only, entries: 50_000 });
		const words = ({ entries }: Report) =>
			entries.filter(({ atMs }) => atMs < left.atMs).map(({ atMs, text }) => `${atMs} ${text}`);
		assert.deepEqual(words(without), words(whole), `seed ${seed}, without ${left.id}`);
		assert.ok(without.faults.every(({ id }) => only.includes(id)));
		// Compares only earlier faults, because the removal may change all later events.
		const earlier = whole.faults.filter(({ atMs }) => atMs < left.atMs).map(({ id }) => id);
		assert.deepEqual(
			without.faults.slice(0, earlier.length).map(({ id }) => id),
			earlier,
		);
		compared += earlier.length;
	}
	assert.ok(compared > 5, `only ${compared} faults were compared`);
});
