import {
	type AdminOrigin,
	adminClient,
	type SagaAction,
	type SagaDetails,
	type SagaFilter,
	type SagaSummary,
	SagasAdmin,
} from 'flotilla/admin';
import { onShardText } from '../terminal/on-shard.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { details, rootCause, table } from '../terminal/table.ts';
import { type BulkArguments, isEmpty, rejectBulkOptions, runBulk } from './bulk.ts';
import type { CheckArguments } from './check-sagas.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';
import { type QueueArguments, queueFilterOf, serviceWith } from './queue-arguments.ts';

type FilterArguments = QueueArguments & Pick<SagaFilter, 'idPrefix' | 'state' | 'open' | 'failing'>;
type ChangeArguments = FilterArguments & BulkArguments;

const ACTIONS = {
	retry: { condition: ' that has failed', result: 'resumes.' },
	compensate: { condition: ' that goes forward', result: 'is being compensated.' },
	terminate: {
		condition: ' that is open',
		result: 'has ended. Its completed steps stay in effect.',
	},
} as const;

const sagasOf = (options: TargetArguments) => adminClient(SagasAdmin, connectTo(options));

export async function list(options: ListArguments & FilterArguments): Promise<void> {
	const client = sagasOf(options);
	const filter = filterOf(options);
	await printList(
		(page) => client.list(filter, page),
		options,
		(sagas) => {
			if (sagas.length === 0)
				return isEmpty(filter) ? 'There are no sagas here.' : 'No saga matches.';
			const rows = sagas
				.toSorted(byUrgency)
				.map((saga) => [
					saga.id,
					saga.command,
					stateOf(saga),
					`${duration(Date.now() - saga.beganAtMs)} ago`,
					String(saga.attempts),
					rootCause(saga.error),
				]);
			return table([['ID', 'COMMAND', 'STATE', 'BEGAN', 'FAILURES', 'LAST ERROR'], ...rows]);
		},
	);
}

export async function show(id: string, options: TargetArguments): Promise<void> {
	const sagas = found(await sagasOf(options).show({ id }), missing(id));
	printRows(sagas, options.json, () => sagas.map(description).join('\n\n'));
}

export function retry(id: string | undefined, options: ChangeArguments): Promise<void> {
	return change('retry', id, options);
}

export function compensate(id: string | undefined, options: ChangeArguments): Promise<void> {
	return change('compensate', id, options);
}

export function terminate(id: string | undefined, options: ChangeArguments): Promise<void> {
	return change('terminate', id, options);
}

export async function skip(id: string, options: BulkArguments): Promise<void> {
	const client = sagasOf(options);
	const service = await serviceWith(client, id, options.service);
	const sagas = found(
		await client.skip({ id }, { service }),
		missing(id, ' whose compensation fails'),
	);
	printRows(sagas, options.json, () =>
		sagas
			.map(({ command }) => `${command} leaves that step as it is, and compensates the others.`)
			.join('\n'),
	);
}

async function change(
	action: SagaAction,
	id: string | undefined,
	options: ChangeArguments,
): Promise<void> {
	const [client, filter] = [sagasOf(options), filterOf(options)];
	if (id === undefined) return runBulk(client, { action, filter, noun: 'saga' }, options);
	rejectBulkOptions(filter, options);
	const service = await serviceWith(client, id, options.service);
	const { condition, result } = ACTIONS[action];
	const sagas = found(await client[action]({ id }, { service }), missing(id, condition));
	printRows(sagas, options.json, () =>
		sagas.map(({ command }) => `${command || id} ${result}`).join('\n'),
	);
}

function filterOf(options: FilterArguments): SagaFilter {
	const { idPrefix, state, open, failing } = options;
	return { ...queueFilterOf(options), idPrefix, state, open, failing };
}

function stateOf({ state, reason }: SagaSummary): string {
	return state === 'rejected' ? `${state}: ${reason}` : state;
}

function missing(id: string, condition = ''): string {
	return `There is no saga '${id}'${condition} here. See \`flotilla sagas list\`.`;
}

/** The sagas that need a decision first, then those that are being retried, then the open ones. */
function byUrgency(left: SagaSummary, right: SagaSummary): number {
	const rank = ({ state, isOpen, attempts }: SagaSummary): number => {
		if (state === 'failed') return 0;
		if (!isOpen) return 3;
		return attempts > 0 ? 1 : 2;
	};
	return rank(left) - rank(right);
}

function description(saga: SagaDetails & AdminOrigin<'service'>): string {
	const { id, command, input, service, principal, state, attempts, error, steps } = saga;
	const about = details({
		saga: id,
		command,
		input: JSON.stringify(input),
		service: onShardText(service, saga.shard),
		for: principal?.subject,
		tenant: principal?.tenant,
		began: new Date(saga.beganAtMs).toISOString(),
		state,
		reason: saga.reason,
		failures: String(attempts),
	});
	const timeline = steps.map(({ name, state: stepState, atMs, result }) => [
		new Date(atMs).toISOString(),
		name,
		stepState,
		result === undefined ? '' : shortened(JSON.stringify(result)),
	]);
	const parts = [about];
	if (timeline.length > 0) parts.push(table([['AT', 'STEP', 'STATE', 'RESULT'], ...timeline]));
	if (error !== '') parts.push(`Last error:\n${error}`);
	return parts.join('\n\n');
}

function shortened(text: string): string {
	return text.length <= 80 ? text : `${text.slice(0, 79)}…`;
}

/** Only this command loads the runtime and the app. */
export async function check(path: string | undefined, options: CheckArguments): Promise<void> {
	const { checkSagas } = await import('./check-sagas.ts');
	await checkSagas(path, options);
}
