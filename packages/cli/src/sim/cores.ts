import { paxos, pbft, raft } from '@flotilla/protocols';
import { exitCodes, UsageError } from '@flotilla/server/cli';
import { type SequenceStep, toSvg } from '@flotilla/simulator';
import { simulateCores } from '@flotilla/simulator/cores';
import { type SimArguments, seedsOf } from './request.ts';

const PROTOCOLS = { raft, paxos, pbft };

type Name = NonNullable<SimArguments['cores']>;

/** The last steps of a finding that its picture shows. */
const PICTURE_STEPS = 80;
/** Periodic messages would fill a picture. */
const PERIODIC = /^(?:heartbeat|status)/;

/** `flotilla sim --cores`: simulates a consensus protocol alone. @returns The exit code. */
export function runCores(name: Name, typed: SimArguments): number {
	const recordsSteps = Boolean(typed.trace || typed.svg);
	const seeds = seedsOf({ ...typed, trace: recordsSteps });
	if (recordsSteps && seeds.length > 1) {
		throw new UsageError('--trace and --svg show a single run: leave out --seeds.');
	}
	const isClean = recordsSteps
		? show(name, { ...typed, seed: seeds[0] ?? 1 })
		: search(name, { ...typed, seeds });
	return isClean ? exitCodes.ok : exitCodes.found;
}

/** Runs seeds up to the first finding. Returns whether there is none. */
function search(
	name: Name,
	{ seeds, json }: { seeds: readonly number[]; json?: boolean },
): boolean {
	const sums: Record<string, number> = {};
	for (const seed of seeds) {
		const { failure, events, counts, traceHash } = simulateCores(PROTOCOLS[name], { seed });
		if (json) console.log(JSON.stringify({ seed, events, counts, traceHash, failure }));
		else if (failure !== undefined) {
			console.log(`${name}, seed ${seed}: ${failure.kind}: ${failure.name}\n${failure.message}`);
			console.log(`Replay it: flotilla sim --cores ${name} --seed ${seed} --trace`);
		}
		if (failure !== undefined) return false;
		for (const [what, count] of Object.entries({ events, ...counts })) {
			sums[what] = (sums[what] ?? 0) + count;
		}
	}
	if (json) return true;
	console.log(`${name}, seeds ${seeds[0]} to ${seeds.at(-1)}: nothing found`);
	for (const [what, sum] of Object.entries(sums).sort(([, one], [, other]) => other - one)) {
		console.log(`${sum.toLocaleString('en-US').padStart(14)} ${what}`);
	}
	return true;
}

/** Prints a run, or draws the end of its finding, or else its tour. Returns whether it is clean. */
function show(name: Name, { seed, svg }: { seed: number; svg?: boolean }): boolean {
	const run = (isTour: boolean) =>
		simulateCores(PROTOCOLS[name], { seed, recordsSteps: true, isTour });
	const whole = run(false);
	const { sequence, failure } = svg && whole.failure === undefined ? run(true) : whole;
	if (svg) {
		const steps = sequence.steps.filter(({ text }) => !PERIODIC.test(text)).slice(-PICTURE_STEPS);
		process.stdout.write(toSvg({ ...sequence, steps }));
	} else console.log(sequence.steps.map(lineOf).join('\n'));
	return failure === undefined;
}

function lineOf(step: SequenceStep): string {
	const place = step.kind === 'message' ? `${step.from} → ${step.to}` : step.over.join();
	return `${step.atMs.toFixed(3).padStart(10)} ms  ${place.padEnd(7)} ${step.text}`;
}
