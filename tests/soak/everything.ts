// The whole platform at once: the shop under load while drills run. README.md has the rules.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Orders } from '@shop/contracts';
import { z } from 'zod';
import { steadyLoad } from '../../packages/cli/src/load/steady-load.ts';
import { SeededRandom } from '../faults/crash/seeded-random.ts';
import { Calls } from './calls.ts';
import { checks, ordersOf } from './checks.ts';
import { type Customer, Customers } from './customers.ts';
import { drillsOf, rollOut } from './drills.ts';
import { Fleet } from './fleet.ts';
import { Journal } from './journal.ts';
import { openMailServer } from './mail-server.ts';
import { Recoveries } from './recoveries.ts';
import { callsReport, checkLatency, checkResources } from './report.ts';
import { engines } from './topology.ts';

const WARM_UP_MS = 5_000;
const BETWEEN_CHECKS_MS = 5_000;
const MEASURE_EVERY_MS = 2_000;
/** The time after the load in which all work must end. */
const SETTLE_MS = 120_000;

const Options = z.strictObject({
	engine: z.enum(engines).default('postgres'),
	minutes: z.coerce.number().positive().default(30),
	rate: z.coerce.number().positive().default(10),
	seed: z.coerce.number().int().default(randomInt(1_000_000)),
	drills: z.string().default(''),
});

const { engine, minutes, rate, seed, chosen } = readOptions();
const journal = new Journal(mkdtempSync(`${tmpdir()}/flotilla-soak-`));
const fleet = new Fleet(journal, engine);
const calls = new Calls(fleet);
const customers = new Customers(calls, fleet.operatorToken, seed);
const recoveries = new Recoveries(fleet, calls);
const mailServer = await openMailServer();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130));
setInterval(() => {
	const hasBacklog = calls.isCatchingUp(performance.now());
	for (const child of fleet.processes.values()) child.measure(hasBacklog);
}, MEASURE_EVERY_MS);

try {
	await using _ = fleet;
	journal.say(
		`--engine ${engine} --minutes ${minutes} --rate ${rate} --seed ${seed}, logs in ${journal.directory}`,
	);
	await fleet.open(mailServer.url);
	await customers.prepare();
	journal.say(`the console is at ${fleet.consoleUrl}`);
	const drilled = await underLoad(runDrills);
	const resources = checkResources(fleet);
	const latency = checkLatency(calls, journal);
	const orders = await settle();
	console.log(`\n${[callsReport(calls), latency, recoveries.report(), resources].join('\n\n')}\n`);
	console.log(`${drilled} drills, an update and its rollback; ${orders}.`);
} catch (error) {
	journal.violation(`the soak broke off: ${(error as Error).stack}`);
}
const { violations, directory } = journal;
if (violations.length === 0) rmSync(directory, { recursive: true });
console.log(
	violations.length === 0
		? 'PASSED: no acknowledged work is lost or doubled, no call failed without an excuse, and latency and recovery were within their bounds.'
		: `FAILED with ${violations.length} violations. The first: ${violations[0]}\nLogs and telemetry are in ${directory}.`,
);
process.exit(violations.length === 0 ? 0 : 1);

function readOptions() {
	try {
		const text = { type: 'string' } as const;
		const { values } = parseArgs({
			options: { engine: text, minutes: text, rate: text, seed: text, drills: text },
		});
		const options = Options.parse({ ...values });
		const drills = drillsOf(options.engine);
		const chosen = Object.entries(drills).filter(([name]) => name.match(options.drills));
		assert.ok(chosen.length > 0, `No drill matches. There are: ${Object.keys(drills).join('; ')}.`);
		assert.ok(process.platform === 'linux', 'The soak needs Linux.');
		const hasDatabase = options.engine !== 'postgres' || process.env.FLOTILLA_POSTGRES_URL;
		assert.ok(hasDatabase, 'The soak needs PostgreSQL, or another --engine.');
		return { ...options, chosen };
	} catch (error) {
		console.error(`${(error as Error).message}
npm run soak -- everything [--engine postgres|raft|paxos] [--minutes N] [--rate VISITS_A_SECOND] [--seed N] [--drills PATTERN]`);
		process.exit(2);
	}
}

async function underLoad<T>(work: () => Promise<T>): Promise<T> {
	const over = new AbortController();
	const send = async (): Promise<undefined> =>
		void (await customers.visit().catch(({ message }: Error) => journal.violation(message)));
	const load = steadyLoad({ send, rate, signal: over.signal });
	try {
		return await work();
	} finally {
		over.abort();
		await load;
	}
}

/** Runs the drills in random rounds. Orders is updated after a third of the time, and rolled back after two. */
async function runDrills(): Promise<number> {
	const random = new SeededRandom(seed);
	const startMs = performance.now();
	const round: typeof chosen = [];
	let drilled = 0;
	await sleep(WARM_UP_MS);
	for (const [third, release] of (['next', 'stable', undefined] as const).entries()) {
		for (; performance.now() < startMs + (third + 1) * minutes * 20_000; drilled++) {
			if (round.length === 0) round.push(...chosen);
			const [[name, drill]] = round.splice(random.between(0, round.length - 1), 1) as [
				(typeof chosen)[number],
			];
			await recoveries.after(name, () => drill(fleet));
		}
		if (release === undefined) break;
		const name = release === 'next' ? 'update orders' : 'roll orders back';
		await recoveries.after(name, () => rollOut(fleet, release));
		if ((await hasSaga()) !== (release === 'stable'))
			journal.violation(`${release} does not serve`);
	}
	return drilled;
}

/** Whether a saga settles a new order, as in the release `stable`. */
async function hasSaga(): Promise<boolean> {
	const customer = customers.all[0] as Customer;
	const lines = [{ sku: 'COF-001', quantity: 1 }];
	const plan = { key: crypto.randomUUID(), lines, waitSeconds: 0, again: false, cancel: false };
	const id = await customers.order(customer, plan, true);
	const { steps } = await customers.rest('check', Orders, customer, (one) => one.timeline({ id }));
	return steps.length > 0;
}

/** Repeats the checks until all hold at once, or the time is over. @returns The orders in words. */
async function settle(): Promise<string> {
	journal.say('the load has ended');
	for (const customer of customers.all) await customers.signIn(customer);
	for (const endMs = performance.now() + SETTLE_MS; ; await sleep(BETWEEN_CHECKS_MS)) {
		const orders = (await Promise.all(customers.all.map((one) => ordersOf(customers, one)))).flat();
		const broken: string[] = [];
		for (const [name, check] of Object.entries(checks)) {
			await check({ fleet, customers, orders, mails: mailServer.keys }).catch(
				({ message }: Error) => broken.push(`it is not true that ${name}: ${message}`),
			);
		}
		for (const text of broken) journal.note(text);
		if (broken.length > 0 && performance.now() < endMs) continue;
		for (const text of broken) journal.violation(text);
		const groups = [...Map.groupBy(orders, ({ status }) => status)];
		return `${orders.length} orders: ${groups.map(([status, some]) => `${some.length} ${status}`).join(', ')}`;
	}
}
