// `npm run bench -- NAME [OPTIONS]`; NAME is a bench or `all`.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parseArgs } from 'node:util';
import { bench as append } from './append.ts';
import { bench as balancing } from './balancing.ts';
import { bench as checkout } from './checkout.ts';
import { bench as checkoutSqlite } from './checkout-sqlite.ts';
import { bench as consensus } from './consensus.ts';
import { survey as everyday } from './everyday.ts';
import { bench as gateway } from './gateway.ts';
import { bench as graphql } from './graphql.ts';
import { bench as grpc } from './grpc.ts';
import {
	type Bench,
	type Chapter,
	withBudgetsOnly,
	withoutPeers,
	withSubjects,
	withSubjectsOf,
} from './harness/bench.ts';
import type { BenchResult } from './harness/bench-result.ts';
import { resultsPathOf, resultsText } from './harness/document.ts';
import { withCheckoutNumbers } from './harness/headline.ts';
import { conditionsText } from './harness/machine.ts';
import { withOverview } from './harness/overview.ts';
import { fullPlan, quickened, smokePlan } from './harness/plan.ts';
import { runBench } from './harness/run-bench.ts';
import { runSurvey, type Survey, type SurveyResult, withRows } from './harness/survey.ts';
import { lineOf, ratioOfRow, surveyTables, surveyText } from './harness/survey-tables.ts';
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
import { bench as shards } from './shards.ts';
import { bench as simulator } from './simulator.ts';
import { bench as subscribe } from './subscribe.ts';
import { bench as telemetry } from './telemetry.ts';
import { bench as twoPhase } from './two-phase.ts';

const benches: readonly (Bench | Survey)[] = [
	checkout,
	checkoutSqlite,
	everyday,
	scale,
	shards,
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

const usage = `npm run bench -- NAME [--json] [--alone] [--brief] [--ratio TEXT] [--only TEXT] [--quick | --smoke | --write]

NAME      ${benches.map(({ name }) => name).join(', ')}, or all
--json    one JSON object a line: a row for each subject and number of callers, what else was
          observed, then the ratios
--alone   leaves out other systems
--brief   leaves out the subjects that no budget needs, and starts a fleet once instead of five times
--ratio   runs only the subjects of the ratios whose names contain TEXT; may be repeated. For a cold
          start it skips the long warm-up, so the other columns mean nothing
--only    runs only the subjects, or in everyday the rows, whose names contain TEXT; may be repeated
--quick   a first impression, with a short warm-up and few rounds
--smoke   a short run that shows that everything works; its numbers mean nothing
--write   replaces its file in benchmarks/results and its ratios in ${DOCUMENT},
          and for checkout the table of the README

If a subject or a row fails, the others still get their results, and the exit status is 1.
With FLOTILLA_ENGINES=auto, it first installs the servers and packages of other systems that are missing.`;

/** The share of a survey's operations in a shorter run. */
const EFFORTS = { quick: 0.3, smoke: 0.004 };

interface Asked {
	readonly chosen: readonly (Bench | Survey)[];
	readonly json: boolean;
	readonly alone: boolean;
	readonly brief: boolean;
	readonly quick: boolean;
	readonly smoke: boolean;
	/** Whether to write the results into the document. */
	readonly write: boolean;
}

/** @throws {Error} The arguments do not match `usage`. */
function parse(): Asked | 'help' {
	const flag = { type: 'boolean', default: false } as const;
	const texts = { type: 'string', multiple: true } as const;
	const { values, positionals } = parseArgs({
		allowPositionals: true,
		options: {
			json: flag,
			alone: flag,
			brief: flag,
			ratio: texts,
			only: texts,
			quick: flag,
			smoke: flag,
			write: flag,
			help: flag,
		},
	});
	if (values.help) return 'help';
	const [name, ...more] = positionals;
	if (name === undefined || more.length > 0) throw new Error('Name one bench, or all.');
	const named = benches.filter((bench) => name === 'all' || bench.name === name);
	if (named.length === 0) throw new Error(`There is no bench '${name}'.`);
	const { ratio, only, brief, alone, write } = values;
	if (values.smoke && write) throw new Error('A smoke run has no results to write.');
	if (values.quick && write) throw new Error('A quick run has no results to write.');
	if (alone && write) throw new Error('Written results need the other systems.');
	if ((ratio ?? only) !== undefined && write) throw new Error('Written results need all ratios.');
	const chosen = named.map((bench) => {
		if ('parts' in bench) {
			const wanted = [...(only ?? []), ...(ratio ?? [])];
			return wanted.length === 0
				? bench
				: withOnly(wanted, (isWanted) => withRows(isWanted, bench));
		}
		let narrowed = ratio === undefined ? bench : withRatio(ratio, bench);
		if (only !== undefined)
			narrowed = withOnly(only, (isWanted) => withSubjects(isWanted, narrowed));
		if (brief) narrowed = withBudgetsOnly(narrowed);
		return alone ? withoutPeers(narrowed) : narrowed;
	});
	return { ...values, chosen };
}

/** @throws {Error} One of the texts is in none of the names that `narrow` asks about. */
function withOnly<Narrowed>(
	texts: readonly string[],
	narrow: (isWanted: (name: string) => boolean) => Narrowed,
): Narrowed {
	const names: string[] = [];
	const narrowed = narrow((name) => {
		names.push(name);
		return texts.some((text) => name.includes(text));
	});
	const unknown = texts.find((text) => !names.some((name) => name.includes(text)));
	if (unknown !== undefined)
		throw new Error(`None of these contains '${unknown}':\n${names.join('\n')}`);
	return narrowed;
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

function showSurvey(result: SurveyResult, json: boolean): void {
	const { survey, conditions, measured, absent } = result;
	for (const line of absent) console.error(`${survey.name}: SKIPPED ${line}`);
	if (!json) {
		const tables = surveyTables(result).map(([, table]) => plainText(table));
		console.log([conditionsText(conditions), ...tables].join('\n\n'));
		return;
	}
	for (const { row, costs } of measured) {
		for (const [subject, cost] of costs) {
			console.log(JSON.stringify({ bench: survey.name, row: row.name, subject, ...cost }));
		}
	}
	const ratios = Object.fromEntries(measured.map((one) => [one.row.name, ratioOfRow(one)]));
	console.log(JSON.stringify({ bench: survey.name, ratios, ...conditions }));
}

function onFailure({ message }: Error): void {
	console.error(`FAILED ${message}`);
	process.exitCode = 1;
}

/** Runs and shows a benchmark. Returns the text of its file, unless nothing was measured. */
async function run(bench: Bench | Survey, asked: Asked): Promise<string | undefined> {
	const { json, alone, brief, quick, smoke } = asked;
	if ('parts' in bench) {
		const result = await runSurvey(bench, {
			effort: smoke ? EFFORTS.smoke : quick ? EFFORTS.quick : 1,
			isAlone: alone,
			onFailure,
			onRow: (row) => console.error(`${bench.name}: ${lineOf(row)}`),
		});
		showSurvey(result, json);
		return result.measured.length > 0 ? surveyText(result) : undefined;
	}
	const full = { ...fullPlan, ...bench.plan };
	const plan = smoke ? smokePlan : quick ? quickened(full) : full;
	const result = await runBench(bench, { ...plan, isBrief: brief }, onFailure);
	showVerified(result);
	show(result, json);
	return result.measured.length > 0 ? resultsText(result) : undefined;
}

async function main(asked: Asked): Promise<void> {
	const { chosen, smoke, write } = asked;
	// A smoke run starts no engines, because it must work on any machine.
	const wanted = new Set(smoke ? [] : chosen.flatMap((bench) => bench.engines ?? []));
	const status = runWithEngines([...wanted]);
	if (status !== undefined) {
		process.exitCode = status;
		return;
	}
	for (const bench of chosen) {
		const text = await run(bench, asked);
		if (write && text !== undefined) writeResults(bench, text);
	}
}

function writeResults(chapter: Chapter, text: string): void {
	rewrite(resultsPathOf(chapter), () => text);
	const directory = new URL('../results/', import.meta.url);
	const results = readdirSync(directory)
		.toSorted()
		.map(
			(file) => [basename(file, '.md'), readFileSync(new URL(file, directory), 'utf8')] as const,
		);
	rewrite(DOCUMENT, (page) => withOverview(page, new Map(results)));
	if (chapter === checkout) {
		rewrite('README.md', (readme) => withCheckoutNumbers(readme, text));
	}
}

/** Changes or creates a file of the repository. */
function rewrite(name: string, change: (text: string) => string): void {
	const file = new URL(`../../${name}`, import.meta.url);
	const text = change(readFileSync(file, { encoding: 'utf8', flag: 'a+' }));
	writeFileSync(file, text);
	console.error(`wrote ${name}`);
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
		console.error(`Stopped: ${(error as Error).message}`);
		process.exitCode = 1;
	}
}
