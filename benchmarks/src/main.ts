// `npm run bench -- NAME [--json] [--alone] [--brief] [--ratio TEXT] [--smoke | --write]`; NAME is a bench or `all`.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parseArgs } from 'node:util';
import { bench as append } from './append.ts';
import { bench as balancing } from './balancing.ts';
import { bench as checkout } from './checkout.ts';
import { bench as consensus } from './consensus.ts';
import { bench as gateway } from './gateway.ts';
import { bench as graphql } from './graphql.ts';
import { bench as grpc } from './grpc.ts';
import { type Bench, withBudgetsOnly, withoutPeers, withSubjectsOf } from './harness/bench.ts';
import { resultsPathOf, resultsText } from './harness/document.ts';
import { withCheckoutNumbers } from './harness/headline.ts';
import { withOverview } from './harness/overview.ts';
import { fullPlan, smokePlan } from './harness/plan.ts';
import { type BenchResult, runBench } from './harness/run-bench.ts';
import { metricsTable, observationsTable, plainText, ratiosTable } from './harness/table.ts';
import { runWithEngines } from './harness/with-engines.ts';
import { bench as levels } from './levels.ts';
import { bench as localCall } from './local-call.ts';
import { bench as locks } from './locks.ts';
import { bench as mesh } from './mesh.ts';
import { bench as projection } from './projection.ts';
import { bench as proxy } from './proxy.ts';
import { bench as queue } from './queue.ts';
import { bench as remoteCall } from './remote-call.ts';
import { bench as saga } from './saga.ts';
import { bench as scale } from './scale.ts';
import { bench as simulator } from './simulator.ts';
import { bench as subscribe } from './subscribe.ts';
import { bench as telemetry } from './telemetry.ts';
import { bench as twoPhase } from './two-phase.ts';

const benches: readonly Bench[] = [
	checkout,
	scale,
	localCall,
	remoteCall,
	balancing,
	mesh,
	gateway,
	proxy,
	graphql,
	grpc,
	telemetry,
	saga,
	twoPhase,
	consensus,
	queue,
	locks,
	append,
	projection,
	subscribe,
	levels,
	simulator,
];

const DOCUMENT = 'docs/evidence/benchmarks.md';

const usage = `npm run bench -- NAME [--json] [--alone] [--brief] [--ratio TEXT] [--smoke | --write]

NAME      ${benches.map(({ name }) => name).join(', ')}, or all
--json    one JSON object a line: a row for each subject and number of callers, what else was
          observed, then the ratios
--alone   leaves out other systems
--brief   leaves out the subjects that no budget needs, and starts a fleet once instead of five times
--ratio   runs only the subjects of the ratios whose names contain TEXT; may be repeated. For a cold
          start it skips the long warm-up, so the other columns mean nothing
--smoke   a short run that shows that everything works; its numbers mean nothing
--write   replaces its file in benchmarks/results and its ratios in ${DOCUMENT},
          and for checkout the table of the README

With FLOTILLA_ENGINES=auto, it first installs the servers and packages of other systems that are missing.`;

interface Asked {
	readonly chosen: readonly Bench[];
	readonly json: boolean;
	readonly brief: boolean;
	readonly smoke: boolean;
	/** Whether to write the results into the document. */
	readonly write: boolean;
}

/** @throws {Error} The arguments do not match `usage`. */
function parse(): Asked | 'help' {
	const flag = { type: 'boolean', default: false } as const;
	const { values, positionals } = parseArgs({
		allowPositionals: true,
		options: {
			json: flag,
			alone: flag,
			brief: flag,
			ratio: { type: 'string', multiple: true },
			smoke: flag,
			write: flag,
			help: flag,
		},
	});
	if (values.help) return 'help';
	const [name, ...more] = positionals;
	if (name === undefined || more.length > 0) throw new Error('Name one bench, or all.');
	const chosen = benches.filter((bench) => name === 'all' || bench.name === name);
	if (chosen.length === 0) throw new Error(`There is no bench '${name}'.`);
	if (values.smoke && values.write) throw new Error('A smoke run has no results to write.');
	if (values.alone && values.write) throw new Error('Written results need the other systems.');
	const { ratio } = values;
	if (ratio !== undefined && values.write) throw new Error('Written results need all ratios.');
	const narrowed = ratio === undefined ? chosen : chosen.map((bench) => withRatio(ratio, bench));
	const needed = values.brief ? narrowed.map(withBudgetsOnly) : narrowed;
	return { ...values, chosen: values.alone ? needed.map(withoutPeers) : needed };
}

function withRatio(texts: readonly string[], bench: Bench): Bench {
	const unknown = texts.find((text) => !bench.ratios.some(({ name }) => name.includes(text)));
	if (unknown !== undefined) throw new Error(`No ratio of ${bench.name} contains '${unknown}'.`);
	const ratios = bench.ratios.filter(({ name }) => texts.some((text) => name.includes(text)));
	const narrowed = withSubjectsOf(ratios, bench);
	if (narrowed.ratios.some(({ metric }) => metric !== 'coldStartMs')) return narrowed;
	return { ...narrowed, plan: { ...bench.plan, rounds: 1, warmUpOperations: 0 } };
}

function show(result: BenchResult, json: boolean): void {
	if (json) {
		for (const { row } of result.measured) console.log(JSON.stringify(row));
		for (const observation of [...result.counts, ...result.observations]) {
			console.log(JSON.stringify({ bench: result.bench.name, ...observation }));
		}
		console.log(JSON.stringify(result.comparison));
		return;
	}
	const { machine, versions } = result.comparison;
	const versionText = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
	console.log(`${result.bench.name}: ${machine}\n${versionText.join(', ')}\n`);
	console.log(`${plainText(metricsTable(result))}\n\n${plainText(ratiosTable(result))}`);
	for (const rows of [result.counts, result.observations]) {
		if (rows.length > 0) console.log(`\n${plainText(observationsTable(rows))}`);
	}
}

/** Prints to standard error, so that the output of `--json` stays valid. */
function showVerified({ bench, measured, absent }: BenchResult): void {
	for (const { listed, reason } of absent) {
		console.error(`${bench.name}: SKIPPED ${listed.subject} (${listed.variant}): ${reason}`);
	}
	for (const { row, operations, handlerRuns } of measured) {
		const who = `${row.subject} (${row.variant}), callers: ${row.concurrency}`;
		console.error(
			`${bench.name}: ${who}: ${operations} operations, ${handlerRuns} handler runs, all results correct`,
		);
	}
}

async function main({ chosen, json, brief, smoke, write }: Asked): Promise<void> {
	// A smoke run starts no engines, because it must work on any machine.
	const wanted = new Set(smoke ? [] : chosen.flatMap((bench) => bench.engines ?? []));
	const status = runWithEngines([...wanted]);
	if (status !== undefined) {
		process.exitCode = status;
		return;
	}
	for (const bench of chosen) {
		const plan = smoke ? smokePlan : { ...fullPlan, ...bench.plan };
		const result = await runBench(bench, { ...plan, isBrief: brief });
		showVerified(result);
		show(result, json);
		if (write) writeResults(result);
	}
}

function writeResults(result: BenchResult): void {
	const written = rewrite(resultsPathOf(result.bench), () => resultsText(result));
	const directory = new URL('../results/', import.meta.url);
	const results = readdirSync(directory)
		.toSorted()
		.map(
			(file) => [basename(file, '.md'), readFileSync(new URL(file, directory), 'utf8')] as const,
		);
	rewrite(DOCUMENT, (page) => withOverview(page, new Map(results)));
	if (result.bench.name === checkout.name) {
		rewrite('README.md', (readme) => withCheckoutNumbers(readme, written));
	}
}

/** Changes or creates a file of the repository, and returns its new text. */
function rewrite(name: string, change: (text: string) => string): string {
	const file = new URL(`../../${name}`, import.meta.url);
	const text = change(readFileSync(file, { encoding: 'utf8', flag: 'a+' }));
	writeFileSync(file, text);
	console.error(`wrote ${name}`);
	return text;
}

let asked: Asked | 'help';
try {
	asked = parse();
} catch (error) {
	console.error(`${(error as Error).message}\n\n${usage}`);
	process.exit(2);
}
if (asked === 'help') console.log(usage);
else {
	try {
		await main(asked);
	} catch (error) {
		console.error(`No results: ${(error as Error).message}`);
		process.exitCode = 1;
	}
}
