// `npm run soak -- blind`: plants each bug of this directory, and prints the table of results.md.
// It fails if an app without a bug is not clean, or if fewer bugs of a set of 20 are found than REQUIRED.
// Arguments select bugs or apps by name. --print shows the findings. --quick neither shrinks them nor runs the correct apps.
import { parseArgs } from 'node:util';
import { findingText, runBatch } from '@flotilla/simulator';
import { type Bug, bugs } from './bugs.ts';
import { heldOutBugs } from './held-out-bugs.ts';
import { batchOf, type Entry, hunt } from './hunt.ts';
import { laterBugs } from './later-bugs.ts';

const REQUIRED = { withNothing: 14, withInvariants: 18, withTheirLine: 16 };

const { values, positionals } = parseArgs({
	options: { print: { type: 'boolean' }, quick: { type: 'boolean' } },
	allowPositionals: true,
});
const chosen = [...bugs, ...laterBugs, ...heldOutBugs].filter(
	({ name, app }) =>
		positionals.length === 0 || positionals.some((one) => one === name || one === app),
);

const falseAlarms: string[] = [];
for (const app of values.quick ? [] : new Set(chosen.map((bug) => bug.app))) {
	const { findings, warnings } = await runBatch({
		...batchOf(app, 'invariants.sim.ts'),
		shrinkAttemptsMax: 0,
	});
	const names = [...findings, ...warnings].map(({ failure }) => failure.name);
	console.log(`${app} without a bug: ${names.join('; ') || 'clean'}`);
	falseAlarms.push(...names);
}

console.log(
	'\n| bug | kind | found with | as | found | shrunk | names the line |\n|---|---|---|---|---:|---:|---|',
);
const sets = Object.entries({ 'bugs.ts': bugs, 'held-out-bugs.ts': heldOutBugs }).map(
	([file, members]) => ({
		file,
		members,
		found: { withNothing: 0, withInvariants: 0, withTheirLine: 0 },
	}),
);
for (const bug of chosen) {
	const alone = await rowOf(bug, 'app.ts');
	const row = alone ?? (await rowOf(bug, 'invariants.sim.ts'));
	console.log(`| ${bug.name} | ${bug.kind} | ${row?.text ?? '**missed** | | | |'} |`);
	const { found } = sets.find(({ members }) => members.includes(bug)) ?? {};
	if (found === undefined) continue;
	if (alone) found.withNothing++;
	if (row) found.withInvariants++;
	if (row?.namesLine) found.withTheirLine++;
}

if (falseAlarms.length > 0) process.exitCode = 1;
for (const { file, members, found } of sets) {
	if (values.quick || !members.every((bug) => chosen.includes(bug))) continue;
	console.log(`\nOf the bugs of ${file}, found:`, found, 'required:', REQUIRED);
	const ways = Object.keys(REQUIRED) as (keyof typeof REQUIRED)[];
	if (ways.some((way) => found[way] < REQUIRED[way])) process.exitCode = 1;
}

async function rowOf(bug: Bug, entry: Entry) {
	const batch = { ...batchOf(bug.app, entry), ...(values.quick && { shrinkAttemptsMax: 1 }) };
	const { finding, cpuSeconds, namesLine } = await hunt(bug, batch, falseAlarms);
	if (finding === undefined) return undefined;
	if (values.print && finding.investigated)
		console.log(findingText(bug.name, finding.investigated, 200));
	const { kind, name } = finding.failure;
	const way = entry === 'app.ts' ? 'nothing' : 'invariants';
	const times = [cpuSeconds.found, cpuSeconds.printed].map((seconds) => `${Math.ceil(seconds)} s`);
	const cells = [way, `${kind}: ${name}`, ...times, namesLine ? 'yes' : 'no'];
	return { text: cells.join(' | '), namesLine };
}
