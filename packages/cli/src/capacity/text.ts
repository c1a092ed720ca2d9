import { quantity, rate, table } from '@flotilla/server/cli';
import type { CapacityPlan, Question } from './plan.ts';

const percent = (share: number): string => `${Math.round(share * 100)} %`;

/** Describes a plan for people. */
export function planText(question: Question, plan: CapacityPlan): string {
	const rows = plan.groups.map((one) => [
		one.name,
		`${one.processes}`,
		`${one.cpuMsPerRequest.toFixed(2)} ms`,
		one.cores.toFixed(2),
		`${one.memoryMiB} MiB`,
		percent(one.busy),
		afterFailure(one.busyAfterFailure),
	]);
	const { bottleneck, costPerMonth } = plan;
	const price = costPerMonth === undefined ? '' : `, which cost ${costPerMonth.toFixed(2)} a month`;
	return [
		table([
			[
				'process',
				'count',
				'CPU a request',
				'cores',
				'memory',
				'busy',
				`if 1 of ${quantity(question.machines, 'machine')} fails`,
			],
			...rows,
		]),
		'',
		`${quantity(plan.rate, 'request')} a second use ${plan.cores.toFixed(2)} cores and ${plan.memoryMiB} MiB. Reserve ${quantity(plan.reservedCores, 'core')}${price}.`,
		...(bottleneck
			? [
					`First to give out: ${bottleneck.resource} of ${bottleneck.of}, at about ${rate(bottleneck.rate)} a second.`,
				]
			: []),
		...remarksOn(question, plan),
	].join('\n');
}

function afterFailure(busy: number | null): string {
	if (busy === null) return 'down until it has started again';
	return busy >= 1 ? `${percent(busy)}, overloaded` : percent(busy);
}

function* remarksOn({ groups, measurements }: Question, plan: CapacityPlan): Iterable<string> {
	for (const [index, { name, processes }] of plan.groups.entries()) {
		if (processes > (groups[index]?.max ?? 0))
			yield `Raise \`instances\` of ${name} to ${processes}.`;
	}
	const rates = measurements.map((one) => one.rate);
	if (plan.rate > 1.5 * Math.max(...rates) || plan.rate < Math.min(...rates) / 1.5) {
		yield `This is rough: the cost was measured at ${rates.map(rate).join(' and ')} a second. Measure nearer to ${plan.rate} with \`flotilla load\`.`;
	}
}
