import type { Finding } from './investigate.ts';
import type { Sequence, SequenceStep } from './sequence.ts';
import { type Moment, timelineOf, withShortIds } from './timeline.ts';

/** Makes a sequence diagram of the story of a finding. */
export function sequenceOf(finding: Finding): Sequence {
	const { failure, seed } = finding;
	const { atMs, kind, name, message } = failure;
	const steps = timelineOf(finding).flatMap(stepsOf);
	const named = steps.flatMap((step) =>
		step.kind === 'message' ? [step.from, step.to] : step.over,
	);
	const text = `${name}\n${withShortIds(message)}`;
	return {
		title: `${kind}: ${name} (seed ${seed})`,
		machines: [...new Set(named)].sort(byRole),
		steps: [...steps, { kind: 'note', atMs, over: [], text, tone: 'failure' }],
	};
}

function stepsOf({ kind, atMs, machine, peer, text, result }: Moment): readonly SequenceStep[] {
	if (peer === undefined) {
		const over = machine === '' ? [] : [machine];
		// The start of the other handler draws a call.
		if (kind === 'action' && text.startsWith('calls ')) return [];
		return [{ kind: 'note', atMs, over, text, tone: kind === 'fault' ? 'fault' : 'remark' }];
	}
	const sent = { kind: 'message', atMs, from: machine, to: peer } as const;
	const received = { ...sent, from: peer, to: machine };
	if (kind === 'start') return [{ ...received, text }];
	if (result === undefined) return [{ ...sent, text, isResponse: kind === 'end' }];
	return [
		{ ...sent, text },
		{ ...received, text: result, isResponse: true },
	];
}

/** Sorts clients to the left, then the instances of each service with their database. */
export function byRole(left: string, right: string): number {
	const [one, other] = [placeOf(left), placeOf(right)];
	return one < other ? -1 : one > other ? 1 : 0;
}

function placeOf(machine: string): string {
	if (machine.startsWith('client')) return `0 ${machine}`;
	if (machine.startsWith('db-')) return `1 ${machine.slice('db-'.length)} 1`;
	return `1 ${machine.replace(/-\d+$/, '')} 0 ${machine}`;
}
