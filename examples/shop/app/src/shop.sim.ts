import assert from 'node:assert/strict';
import {
	type CasRegisterInput,
	casRegister,
	checkLinearizable,
	verdictText,
} from '@flotilla/checkers';
import { history, type Simulation, simulation } from '@flotilla/simulator';
import { Products } from '@shop/contracts';
import { busyDay, principalOf } from './testing-customers.ts';

const app = import.meta.resolve('./app-by-saga.ts');

/**
 * Customers place and cancel orders while machines crash and the network fails. The ledger must
 * balance, no piece may be sold twice, and no acknowledged order may be lost.
 */
export const fleet: Simulation = simulation(
	'customers order, pay and cancel',
	app,
	{ instances: 3 },
	(world) => busyDay(world, 'patient'),
);

/** The same customers and the same rules, but the services react to each other's events. */
export const choreography: Simulation = simulation(
	'the checkout is a choreography',
	import.meta.resolve('./app-by-events.ts'),
	{ instances: 3 },
	(world) => busyDay(world, 'patient'),
);

/** The same services and the same customers, but everything in one process with SQLite. */
export const oneProcess: Simulation = simulation(
	'the same in one process',
	app,
	{ instances: 'one process' },
	(world) => busyDay(world, 'patient'),
);

/** Runs without faults and retries. Retries would hide errors and wasted work. */
export const quiet: Simulation = simulation(
	'a day without faults',
	app,
	{ instances: 2, faults: 'none' },
	async (world) => {
		const morning = world.effort();
		await busyDay(world, 'strict');
		const evening = world.effort();
		await world.sleep(30_000);
		const night = world.effort();
		assert.equal(night.warnings, morning.warnings, 'something was worth a warning');
		assert.equal(night.repeats, 0, 'a call ran again although its response was in flight');
		const perDay = evening.connections - morning.connections;
		assert.ok(perDay <= DAY_CONNECTIONS, `${perDay} new connections in a busy day`);
		const perNight = night.connections - evening.connections;
		assert.ok(perNight <= NIGHT_CONNECTIONS, `${perNight} new connections while nobody called`);
	},
);

/**
 * Every instance connects once to some others and to its database: 22 to 40 connections in total.
 */
const DAY_CONNECTIONS = 60;
const NIGHT_CONNECTIONS = 3;

/** Injects short faults only. The platform must hide them: these clients never retry. */
export const hiccups: Simulation = simulation(
	'nobody notices a hiccup',
	app,
	{ instances: 3, faults: ['network.reset', 'database.connection-lost', 'point.*'] },
	(world) => busyDay(world, 'strict'),
);

/**
 * An update replaces one machine after another, and cuts no call. A machine that vanishes cuts its calls, but
 * others respond to them in time.
 */
export const replacement: Simulation = simulation(
	'machines are replaced while visitors browse',
	app,
	{ instances: { products: 2, users: 1, orders: 1, payments: 1 }, faults: 'none' },
	async (world) => {
		const products = world.client(Products);
		const clerk = world.client(Products, { principal: principalOf('clerk', 'operator') });
		let isOpen = true;
		const visits = world.times(8, async () => {
			while (isOpen) {
				await products.get({ sku: 'TEA-001' });
				// A command that does not respond is not sent to another instance until its connection is lost.
				await clerk.try.adjustStock({ sku: 'TEA-001', onHand: 1, version: 1_000_000 });
				await world.sleep(world.random.next() * 200);
			}
		});
		const machines = world.instances('products');
		for (const machine of [...machines, ...machines]) {
			await world.sleep(REPLACED_EVERY_MS);
			world.faults.stop(machine);
		}
		await world.sleep(REPLACED_EVERY_MS);
		assert.equal(world.effort().repeats, 0, 'a planned stop cut a call');
		world.faults.powerLoss('products-1');
		await world.sleep(REPLACED_EVERY_MS);
		isOpen = false;
		await visits;
	},
);

/** Callers try a restarted instance again after two seconds at most. */
const REPLACED_EVERY_MS = 3_000;

/** Clerks correct the same stock at the same time. No correction may overwrite another. */
export const warehouse: Simulation = simulation(
	'clerks correct the stock',
	app,
	{ instances: { products: 3, users: 1, orders: 1, payments: 1 } },
	async (world) => {
		const sku = 'COF-001';
		const principal = principalOf('clerk', 'operator');
		const before = await world.retry(() => world.client(Products, { principal }).stock({ sku }));
		let corrections = 0;
		world.eventually('every correction counts', () => {
			const [stock] = world.rows('products')`select on_hand from stock where sku = ${sku}`;
			assert.equal(stock?.on_hand, before.onHand + corrections);
		});
		// The version acts as a register: each correction is a compare-and-set.
		const versions = history<CasRegisterInput, number | boolean>(world);
		world.eventually('the versions of the stock are linearizable', () => {
			const verdict = checkLinearizable(casRegister(before.version), versions.operations);
			assert.equal(verdict.verdict, 'ok', verdictText(verdict));
		});

		await world.times(3, async (number) => {
			const clerk = `clerk ${number}`;
			const products = world.client(Products, { principal });
			for (let count = 0; count < 10; count++) {
				await world.sleep(world.random.next() * 3_000);
				for (let corrected = false; !corrected;) {
					const { onHand, version } = await versions.run(
						clerk,
						{ kind: 'read' },
						() => world.retry(() => products.stock({ sku })),
						(stock) => stock.version,
					);
					const idempotencyKey = `${world.random.uint32()}-${world.random.uint32()}`;
					const adjusted = await versions.run(
						clerk,
						{ kind: 'cas', expected: version, value: version + 1 },
						() =>
							world.retry(() =>
								products.try.adjustStock({ sku, onHand: onHand + 1, version }, { idempotencyKey }),
							),
						({ ok }) => ok,
					);
					corrected = adjusted.ok;
					world.sometimes('another clerk was faster', !adjusted.ok);
				}
				corrections++;
			}
		});
	},
);
