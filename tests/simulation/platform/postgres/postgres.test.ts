// One file for all of PostgreSQL's dialect, because each process and thread pays for the start of PGlite.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runBatch, runSeed, type SeedRun, simulate } from '@flotilla/simulator';
import { namesOf } from '../../scenarios.ts';
import { Documents } from '../documents/app.ts';
import { tickets } from '../tickets/tickets.sim.ts';
import * as features from './postgres.sim.ts';
import './shared-tables.ts';

const app = tickets.app as string;

/** The service looks for a free seat before its transaction. */
function withRace(): ReadonlyMap<string, string> {
	const [begin, look] = [
		'return environment.tx(async (t) => {',
		'const seat = await freeSeat(db(t));',
	];
	const source = readFileSync(new URL(app), 'utf8');
	assert.ok(source.includes(begin) && source.includes(look));
	const early = 'const seat = await environment.read((t) => freeSeat(db(t)));';
	return new Map([[app, source.replace(look, '').replace(begin, `${early} ${begin}`)]]);
}

test('a race in a service on Drizzle is found, with the same trace in a new thread and after other seeds', async () => {
	const options = { replacements: withRace() };
	const runs: SeedRun[] = [];
	const { findings } = await runBatch({
		files: [import.meta.resolve('../tickets/tickets.sim.ts')],
		seeds: [2],
		options,
		shrinkAttemptsMax: 0,
		on: { ran: (run) => runs.push(run) },
	});
	assert.deepEqual(
		findings.map(({ failure }) => failure.name),
		['no seat has two tickets'],
	);
	await runSeed(tickets, { ...options, seed: 1 });
	const again = await runSeed(tickets, { ...options, seed: 2, entries: 500 });
	assert.equal(again.traceHash, runs[0]?.report?.traceHash);
	assert.ok(again.messages.some(({ text }) => /^insert into "tickets".*"Buyer \d-\d"/.test(text)));
});

test('without the race, the buyers get the stored values whatever fails, and a seed repeats', async () => {
	const hashes = [];
	for (const seed of [1, 2, 1]) {
		const { failures, traceHash } = await runSeed(tickets, { seed });
		assert.deepEqual(failures, [], `seed ${seed}`);
		hashes.push(traceHash);
	}
	assert.equal(hashes.at(-1), hashes[0]);
});

test('one process reaches such a database on its own machine', async () => {
	const options = { ...tickets.options, seed: 1, instances: 'one process' } as const;
	assert.deepEqual((await simulate(app, options, tickets.scenario)).failures, []);
});

test('replicated databases and a change of the dialect are rejected before the run', async () => {
	await assert.rejects(
		simulate(app, { seed: 1, replicated: true }, tickets.scenario),
		/'box-office' declares the dialect 'postgres', but 'replicated' databases are SQLite/,
	);
	const versions = {
		old: import.meta.resolve('../trips/app.ts'),
		new: features.sagas.app as string,
	};
	await assert.rejects(
		simulate(versions, { seed: 1 }, features.sagas.scenario),
		/The two versions of 'seats' differ in the dialect/,
	);
});

test('an unknown engine, and PostgreSQL for replicated databases, are rejected', async () => {
	const run = (options: object) => simulate(app, { seed: 1, ...options }, tickets.scenario);
	await assert.rejects(run({ engine: 'mysql' }), /'engine' is 'mysql', neither/);
	await assert.rejects(
		run({ engine: 'postgres', replicated: true }),
		/'engine' is 'postgres', but/,
	);
});

/** Two tenants add a document each, two users like one at once, and its tenant lists its documents. */
async function warningsOfDocuments(original = '', replacement = ''): Promise<readonly string[]> {
	const url = import.meta.resolve('../documents/app.ts');
	const source = readFileSync(new URL(url), 'utf8');
	assert.ok(source.includes(original), original);
	const replacements = new Map([[url, source.replace(original, () => replacement)]]);
	const options = { seed: 1, faults: 'none', instances: 1, warnings: true, replacements } as const;
	const report = await simulate(url, options, async (world) => {
		const clientOf = (tenant: string) =>
			world.client(Documents, {
				principal: { subject: 'ada', issuer: 'test', tenant, scopes: ['user'] },
			});
		const [acme, globex] = [clientOf('acme'), clientOf('globex')];
		await acme.add({ title: 'of acme' });
		await globex.add({ title: 'of globex' });
		await acme.list();
	});
	return namesOf(report);
}

test('a policy separates tenants', async () => {
	assert.deepEqual(await warningsOfDocuments(), []);
});

test('a forgotten policy is found, although the tenant of a row is a default', async () => {
	assert.deepEqual(await warningsOfDocuments('enable row level', 'disable row level'), [
		'documents@1/list returns the data of another tenant',
	]);
});

for (const simulation of Object.values(features)) {
	test(simulation.name, async () => {
		assert.deepEqual((await runSeed(simulation, { seed: 1 })).failures, []);
	});
}
