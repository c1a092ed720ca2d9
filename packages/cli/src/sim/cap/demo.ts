import { exitCodes } from '@flotilla/server/cli';
import { type SequenceStep, toSvg } from '@flotilla/simulator';
import type { SimArguments } from '../request.ts';
import { type CapResult, runCap } from './scenario.ts';

const PHASES = {
	partition: 'The price is 10. The network cuts one of three members off. 20 seconds later:',
	healed: 'The network heals. 20 seconds later:',
};
const SIDES = {
	majority: { client: 'client-1', members: 'two members' },
	minority: { client: 'client-2', members: 'one member' },
};

/** `flotilla sim --demo cap`: shows both sides of a partition. @returns The exit code. */
export async function showCap({ seed = 1, json, svg }: SimArguments): Promise<number> {
	const { report, results } = await runCap(seed);
	const phases = Map.groupBy(results, ({ phase }) => phase);
	if (json) for (const result of results) console.log(JSON.stringify(result));
	else if (svg) process.stdout.write(pictureOf(phases));
	else
		console.log(
			[...phases].map(([phase, own]) => `${PHASES[phase]}\n\n${tableOf(own)}`).join('\n\n'),
		);
	for (const { name, message } of report.failures) console.error(`${name}: ${message}`);
	return report.failures.length === 0 ? exitCodes.ok : exitCodes.found;
}

function outcomeOf({ result, tookMs }: CapResult): string {
	return `${typeof result === 'number' ? result : 'rejected'}, after ${Math.round(tookMs)} ms`;
}

function tableOf(results: readonly CapResult[]): string {
	const rows = [...Map.groupBy(results, ({ question }) => question)].map(([question, both]) => [
		question,
		...both.map(outcomeOf),
	]);
	return [['', SIDES.majority.members, SIDES.minority.members], ...rows]
		.map(
			(cells) =>
				`  ${cells
					.map((cell) => cell.padEnd(22))
					.join('')
					.trimEnd()}`,
		)
		.join('\n');
}

function pictureOf(phases: ReadonlyMap<CapResult['phase'], readonly CapResult[]>): string {
	const steps = [...phases].flatMap(([phase, results]): SequenceStep[] => [
		{
			kind: 'note',
			atMs: results[0]?.atMs ?? 0,
			over: [],
			text: PHASES[phase],
			tone: phase === 'healed' ? 'remark' : 'fault',
		},
		...results.map((one): SequenceStep => {
			const { members: from, client: to } = SIDES[one.side];
			return {
				kind: 'message',
				atMs: one.atMs + one.tookMs,
				from,
				to,
				text: `${one.question}: ${outcomeOf(one)}`,
				isResponse: true,
			};
		}),
	]);
	const { majority, minority } = SIDES;
	const machines = [majority.client, majority.members, minority.members, minority.client];
	return toSvg({ title: 'The responses on both sides of a partition', machines, steps });
}
