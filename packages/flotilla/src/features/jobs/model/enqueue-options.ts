import { isTenant, tenantLengthMax } from '../../../context/principal.ts';
import { textProblem } from '../../../contract/json-value.ts';
import { formatLimits } from '../../../host/format-limits.ts';
import type { EnqueueOptions } from '../../../service/transaction.ts';
import { problemOfRetryPolicy } from '../../../work/retry-policy.ts';
import { jobLimits } from '../limits.ts';

type Check = (value: unknown, nowMs: number) => boolean;

const isDue = (waitMs: unknown): boolean => Number(waitMs) <= jobLimits.delayMaxMs;

const keyRule: readonly [string, Check] = [
	`a string of 1 to ${formatLimits.orderingKeyLength} characters`,
	(value) =>
		typeof value === 'string' &&
		value !== '' &&
		value.length <= formatLimits.orderingKeyLength &&
		textProblem(value) === undefined,
];

const namesOf = (value: unknown): readonly string[] => Object.keys(value ?? {}).sort();

/** The valid values of each option, in words and as a check: the compiler does not see callers in plain JavaScript. */
const rules: Readonly<Record<Exclude<keyof EnqueueOptions, 'retry'>, readonly [string, Check]>> = {
	delayMs: [
		'a number of milliseconds from 0 to 10 years',
		(value) => typeof value === 'number' && value >= 0 && isDue(value),
	],
	at: [
		'a Date within 10 years from now',
		(value, nowMs) =>
			Object.prototype.toString.call(value) === '[object Date]' && isDue(Number(value) - nowMs),
	],
	key: keyRule,
	group: keyRule,
	jobKey: keyRule,
	ifExists: ["'replace' or 'keep'", (value) => value === 'replace' || value === 'keep'],
	schedule: [
		'{ cron, timeZone } or { everyMs }, and perhaps `missed`',
		(value) =>
			['cron,timeZone', 'everyMs'].includes(
				namesOf(value)
					.filter((name) => name !== 'missed')
					.join(),
			),
	],
	priority: ["'normal' or 'background'", (value) => value === 'normal' || value === 'background'],
	tenant: [`a string of 1 to ${tenantLengthMax} characters`, isTenant],
	allTenants: ['true or false', (value) => typeof value === 'boolean'],
};

/** Finds a problem with the options of a job; `undefined` when there is none. */
export function problemOfOptions(options: EnqueueOptions, nowMs: number): string | undefined {
	if (typeof options !== 'object' || options === null) return 'its options are not an object';
	for (const [name, value] of Object.entries(options)) {
		if (name === 'retry') continue;
		if (!Object.hasOwn(rules, name)) return `it has no option \`${name}\``;
		const [wanted, isValid] = rules[name as keyof typeof rules];
		if (value === undefined || isValid(value, nowMs)) continue;
		return `\`${name}\` is ${shown(value)}, but must be ${wanted}`;
	}
	const [first, second] = (['delayMs', 'at', 'schedule'] as const).filter(
		(name) => options[name] !== undefined,
	);
	if (second !== undefined) return `it has both \`${first}\` and \`${second}\``;
	const keyed = (['schedule', 'ifExists'] as const).find((name) => options[name] !== undefined);
	if (keyed !== undefined && options.jobKey === undefined) return `\`${keyed}\` needs a \`jobKey\``;
	if (options.allTenants && options.key === undefined) return '`allTenants` needs a `key`';
	return problemOfRetryPolicy(options.retry);
}

function shown(value: unknown): string {
	if (typeof value === 'string') return `'${value.slice(0, 40)}'`;
	return namesOf(value).length > 0 ? `{ ${namesOf(value).join(', ')} }` : String(value);
}
