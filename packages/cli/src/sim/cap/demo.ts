import { exitCodes } from '@flotilla/server/cli';
import { type SequenceStep, toSvg } from '@flotilla/simulator';
import type { SimArguments } from '../request.ts';
import { type CapAnswer, runCap } from './scenario.ts';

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
	const { report, answers } = await runCap(seed);
	const phases = Map.groupBy(answers, ({ phase }) => phase);
	if (json) for (const answer of answers) console.log(JSON.stringify(answer));
	else if (svg) process.stdout.write(pictureOf(phases));
	else
		console.log(
			[...phases].map(([phase, own]) => `${PHASES[phase]}\n\n${tableOf(own)}`).join('\n\n'),
		);
	for (const { name, message } of report.failures) console.error(`${name}: ${message}`);
	return report.failures.length === 0 ? exitCodes.ok : exitCodes.found;
}

function outcomeOf({ answer, tookMs }: CapAnswer): string {
	return `${typeof answer === 'number' ? answer : 'refused'}, after ${Math.round(tookMs)} ms`;
}

function tableOf(answers: readonly CapAnswer[]): string {
	const rows = [...Map.groupBy(answers, ({ question }) => question)].map(([question, both]) => [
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

function pictureOf(phases: ReadonlyMap<CapAnswer['phase'], readonly CapAnswer[]>): string {
	const steps = [...phases].flatMap(([phase, answers]): SequenceStep[] => [
		{
			kind: 'note',
			atMs: answers[0]?.atMs ?? 0,
			over: [],
			text: PHASES[phase],
			tone: phase === 'healed' ? 'remark' : 'fault',
		},
		...answers.map((one): SequenceStep => {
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
	return toSvg({ title: 'The answers on both sides of a partition', machines, steps });
}
