import { fileURLToPath } from 'node:url';
import { gatewayLimitTable } from '@flotilla/gateway';
import { errorTable } from 'flotilla';
import { faults, type LimitTable, limitTable, platformStates } from 'flotilla/internal';
import { variableOf } from '../../packages/server/src/config/schema.ts';
import { configTables } from './configuration.ts';
import { table } from './markdown.ts';
import { membersOf } from './members.ts';
import { activities, messages, metrics, spans } from './telemetry.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));

const number = (value: number): string => value.toLocaleString('en').replace('∞', '`Infinity`');

async function fixedLimits(file = '', name = ''): Promise<string> {
	const path = `${root}/${file}`;
	const { [name]: values } = await import(path);
	return table(
		'limit | value | what it bounds',
		membersOf(path, name).map((limit) => [
			`\`${limit.name}\``,
			number(values[limit.name]),
			limit.comment,
		]),
	);
}

function rangesOf(limits: LimitTable): string {
	return table(
		'limit | variable | default | range | what it bounds',
		Object.entries(limits).map(([name, limit]) => [
			`\`${name}\``,
			`\`${variableOf(`limits.${name}`)}\``,
			number(limit.default),
			`${number(limit.min)} to ${number(limit.max)}`,
			limit.description,
		]),
	);
}

/** Makes the text between two markers, by the first word of the marker. */
export const TABLES: Readonly<Record<string, (...words: string[]) => string | Promise<string>>> = {
	limits: fixedLimits,
	'limit-table': (name) => rangesOf(name === 'gateway' ? gatewayLimitTable : limitTable),
	faults: (family) =>
		table(
			'fault | what happens',
			Object.entries(faults)
				.filter(([name]) => name.startsWith(`${family}.`))
				.map(([name, meaning]) => [`\`${name}\``, meaning]),
		),
	states: () =>
		table(
			'state | what happens | after | likely with',
			Object.entries(platformStates).map(([name, state]) => [
				`\`${name}\``,
				state.description,
				state.after === undefined ? '' : `\`${state.after}\``,
				state.faults.map((fault) => `\`${fault}\``).join(', '),
			]),
		),
	errors: () =>
		Object.entries(errorTable)
			.sort(([left], [right]) => (left < right ? -1 : 1))
			.map(([code, { when, effect, status, remedy }]) =>
				[
					`## ${code}\n\n${when}\n`,
					`- **Effect**: \`${effect}\``,
					`- **HTTP status**: ${status}`,
					`- **What to do**: ${remedy}`,
				].join('\n'),
			)
			.join('\n\n'),
	configuration: configTables,
	metrics,
	spans,
	activities,
	messages: () => messages(root),
};
