// `npm run mutants`: proves that the simulator finds bugs. Each mutant must be found in each of
// five ranges of seeds, and the unchanged code must be clean in all of them. With --ranges 1 only
// the first range runs. --only-bugs leaves out the unchanged code, which other tests simulate. With
// --write the command updates the table in results.md. --known-first begins the
// first range with the seed that found the bug for that table, which saves time until the code changes.
// --sample plants only every tenth bug.
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { type BatchOptions, isSimulation, runBatch } from '@flotilla/simulator';
import { SeedWorker } from '../../packages/simulator/src/batch/seed-worker.ts';
import { limits } from '../../packages/simulator/src/limits.ts';
import { bank } from './bank.ts';
import { huntInCores } from './hunt-in-cores.ts';
import { huntInSimulations } from './hunt-in-simulations.ts';
import { type Found, type Mutant, replacementsOf } from './mutant.ts';

const SEEDS_IN_RANGE = 200;
const RANGES = 5;

const files = [
	'../../examples/shop/app/src/checkout.sim.ts',
	'../../examples/shop/app/src/receipts.sim.ts',
	'../../examples/shop/app/src/shop.sim.ts',
	'../../examples/shop/app/src/wallets.sim.ts',
	'../simulation/platform/bank/bank.sim.ts',
	'../simulation/findings/charging/charging.sim.ts',
	'../simulation/platform/contexts/contexts.sim.ts',
	'../simulation/platform/lanes/lanes.sim.ts',
	'../simulation/platform/ledger/ledger.sim.ts',
	'../simulation/platform/guests/guests.sim.ts',
	'../simulation/platform/levels/levels.sim.ts',
	'../simulation/platform/members/members.sim.ts',
	'../simulation/platform/stalls/outages.sim.ts',
	'../simulation/platform/bank/outcomes.sim.ts',
	'../simulation/platform/policies/policies.sim.ts',
	'../simulation/platform/overtaking/overtaking.sim.ts',
	'../simulation/platform/parcels/parcels.sim.ts',
	'../simulation/platform/prices/prices.sim.ts',
	'../simulation/platform/printing/printing.sim.ts',
	'../simulation/platform/refunds/refunds.sim.ts',
	'../simulation/platform/checkout-update/checkout-update.sim.ts',
	'../simulation/platform/cruises/cruises.sim.ts',
	'../simulation/platform/bank/registry.sim.ts',
	'../simulation/platform/reminders/reminders.sim.ts',
	'../simulation/platform/replicated-list/replicated-list.sim.ts',
	'../simulation/platform/rewinds/rewinds.sim.ts',
	'../simulation/platform/scores/scores.sim.ts',
	'../simulation/platform/bank/replicated.sim.ts',
	'../simulation/platform/seats/seats.sim.ts',
	'../simulation/platform/shards/shards.sim.ts',
	'../simulation/platform/stalls/stalls.sim.ts',
	'../simulation/platform/tallies/tallies.sim.ts',
	'../simulation/platform/tills/tills.sim.ts',
	'../simulation/platform/trips/trips.sim.ts',
	'../simulation/platform/turns/turns.sim.ts',
	'../simulation/platform/wallets/wallets.sim.ts',
].map((path) => new URL(path, import.meta.url).href);

const { values, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		ranges: { type: 'string', default: String(RANGES) },
		seeds: { type: 'string', default: String(SEEDS_IN_RANGE) },
		'only-bugs': { type: 'boolean', default: false },
		'known-first': { type: 'boolean', default: false },
		sample: { type: 'boolean', default: false },
		write: { type: 'boolean', default: false },
	},
});
if (values.write && (values['known-first'] || values.sample))
	throw new Error('--known-first and --sample falsify the table.');
const pageUrl = new URL('results.md', import.meta.url);
const oldPage = readFileSync(pageUrl, 'utf8');
const seedsInRange = Number(values.seeds);
const ranges = Array.from({ length: Number(values.ranges) }, (_, index) =>
	Array.from({ length: seedsInRange }, (__, seed) => index * SEEDS_IN_RANGE + seed + 1),
);
const wanted = (values.sample ? bank.filter((_, index) => index % 10 === 0) : bank).filter(
	({ name }) => positionals.length === 0 || positionals.some((word) => name.includes(word)),
);

/** The names of the simulations in each file. */
const namesIn = new Map<string, readonly string[]>();
for (const file of files) {
	const simulations = Object.values(await import(file)).filter(isSimulation);
	namesIn.set(
		file,
		simulations.map(({ name }) => name),
	);
}

let missed = 0;
const rows: string[] = [];
const waiting = wanted.entries();
await Promise.all(Array.from({ length: availableParallelism() }, huntNext));

/**
 * Hunts one mutant after another. Each core has its own mutant, because most are found in the
 * first run: a second run beside it would be wasted. The mutants of a core share a worker thread,
 * because starting one takes longer than a run.
 */
async function huntNext(): Promise<void> {
	const worker = new SeedWorker({ hangAfterMs: limits.hangAfterMs, output: () => {} });
	for (const [index, mutant] of waiting) {
		const found: Found[] = [];
		for (const seeds of ranges) found.push(await hunt(mutant, inOrder(mutant, seeds), worker));
		missed += found.filter(({ runs }) => runs === undefined).length;
		rows[index] = rowOf(mutant, found);
		console.log(rows[index]);
	}
	await worker.close();
}
const isWhole = positionals.length === 0 && !values['only-bugs'];
const clean = isWhole ? await checkClean() : { findings: 0, runs: 0 };
missed += clean.findings;
if (values.write) writeFileSync(pageUrl, page());
process.exitCode = missed > 0 ? 1 : 0;

/** In the first range, the number of runs is the seed. The other seeds follow if it finds nothing. */
function inOrder({ name }: Mutant, seeds: readonly number[]): readonly number[] {
	const row = oldPage.split('\n').find((line) => line.startsWith(`| ${name} |`));
	const known = values['known-first'] ? Number(row?.split('|')[4]) : undefined;
	return seeds.toSorted((one, two) => Number(two === known) - Number(one === known));
}

async function hunt(mutant: Mutant, seeds: readonly number[], worker: SeedWorker): Promise<Found> {
	if (mutant.schedule || /^packages\/protocols\/(?!src\/crdt)/.test(mutant.file))
		return huntInCores(mutant, seeds);
	if (mutant.isUnrepeatable) return huntByRepeating(mutant, seeds);
	const simulations = [...namesIn].flatMap(([file, names]) =>
		names.filter((name) => mutant.simulations.includes(name)).map((name) => ({ file, name })),
	);
	return huntInSimulations(mutant, { simulations, seeds, worker });
}

/** Leaves out the other files, because loading them takes as long as a run. */
function simulationsOf({ simulations }: Mutant): Pick<BatchOptions, 'files' | 'simulations'> {
	const isWanted = (name: string): boolean => simulations.includes(name);
	return { files: files.filter((file) => namesIn.get(file)?.some(isWanted)), simulations };
}

/** Runs every seed twice, until two runs of the same seed differ. */
async function huntByRepeating(mutant: Mutant, seeds: readonly number[]): Promise<Found> {
	const options = { replacements: replacementsOf(mutant) };
	for (const [index, seed] of seeds.entries()) {
		const hashes = new Set<string>();
		await runBatch({
			...simulationsOf(mutant),
			seeds: [seed, seed],
			jobs: 2,
			shrinkAttemptsMax: 0,
			options,
			on: { ran: ({ report }) => hashes.add(report?.traceHash ?? '') },
		});
		if (hashes.size > 1) return { runs: 2 * (index + 1), by: 'two hashes of one seed' };
	}
	return { runs: undefined, by: '' };
}

async function checkClean(): Promise<{ readonly findings: number; readonly runs: number }> {
	const sum = { findings: 0, runs: 0 };
	for (const seeds of ranges) {
		const { findings, runs } = await runBatch({ files, seeds, shrinkAttemptsMax: 0 });
		for (const { simulation, seed, failure } of findings) {
			console.log(
				`UNMUTATED ${simulation.name} seed ${seed}: ${failure.kind}: ${failure.name}: ${failure.message}`,
			);
		}
		sum.findings += findings.length;
		sum.runs += runs;
		console.log(
			`unmutated, seeds ${seeds[0]} to ${seeds.at(-1)}: ${findings.length} findings in ${runs} runs`,
		);
	}
	return sum;
}

function rowOf({ name, story }: Mutant, found: readonly Found[]): string {
	const by = new Set(found.map((one) => one.by).filter((text) => text !== ''));
	const cells = found.map(({ runs }) => (runs === undefined ? '**missed**' : String(runs)));
	return `| ${name} | ${story} | ${[...by].join('<br>')} | ${cells.join(' | ')} |`;
}

function page(): string {
	const heads = ranges.map((seeds) => `${seeds[0]} to ${seeds.at(-1)}`);
	return `# Results of the bug bank

[The bug bank](../../docs/evidence/bug-bank.md) explains the method. The numbers are the runs until the bug was found, in each range of seeds.${isWhole ? ` The unmodified code: ${clean.findings} findings in ${clean.runs} runs.` : ''}

Made by \`npm run mutants -- ${process.argv.slice(2).join(' ')}\` from \`tests/mutants/bank.ts\`; \`npm run test:all -- --full\` runs the first range.

| bug | mistaken reasoning | found as | ${heads.join(' | ')} |
|---|---|---|${heads.map(() => '---|').join('')}
${rows.join('\n')}
`;
}
