// The page and the audit log describe a bulk action in the same words.
import type { BulkProposal } from './contract.ts';

const NOUNS = {
	sagas: ['saga', 'sagas'],
	jobs: ['job', 'jobs'],
	work: ['piece of failed work', 'pieces of failed work'],
} as const;

const TIMES: Readonly<Record<string, string>> = {
	sinceMs: 'created since',
	untilMs: 'created before',
};

/** `300 jobs`, or `jobs` without a total. */
export function itemsText({ list }: BulkProposal, total?: number): string {
	const noun = NOUNS[list][total === 1 ? 0 : 1];
	return total === undefined ? noun : `${total.toLocaleString('en')} ${noun}`;
}

/** `service orders, state failed`, or `none`. */
export function filterText(
	{ service, filter: { ignoreCase, ...filter } }: BulkProposal,
	formatTime: (time: Date) => string,
): string {
	const parts = Object.entries({ ...(service && { service }), ...filter }).map(([name, value]) => {
		if (Object.hasOwn(TIMES, name)) return `${TIMES[name]} ${formatTime(new Date(Number(value)))}`;
		return `${name} ${value}${name === 'error' && ignoreCase ? ' in any case' : ''}`;
	});
	return parts.join(', ') || 'none';
}
