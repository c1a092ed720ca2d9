import {
	adminClient,
	type SagaDetails,
	type SagaFilter,
	type SagaSummary,
	SagasAdmin,
} from 'flotilla/admin';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { details, firstLine, table } from '../terminal/table.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { found, type ListArguments, printList } from './print-page.ts';

const sagasOf = (options: TargetArguments) => adminClient(SagasAdmin, connectTo(options));

export async function list(options: ListArguments & SagaFilter): Promise<void> {
	const client = sagasOf(options);
	const { open, failing } = options;
	await printList(
		(page) => client.list({ open, failing }, page),
		options,
		(sagas) => {
			if (sagas.length === 0) return 'There are no sagas here.';
			const rows = sagas
				.toSorted(byUrgency)
				.map(({ id, command, state, attempts, error, beganAtMs }) => [
					id,
					command,
					state,
					`${duration(Date.now() - beganAtMs)} ago`,
					String(attempts),
					firstLine(error),
				]);
			return table([['ID', 'COMMAND', 'STATE', 'BEGAN', 'FAILURES', 'LAST ERROR'], ...rows]);
		},
	);
}

export async function show(id: string, options: TargetArguments): Promise<void> {
	const sagas = found(await sagasOf(options).show({ id }), missing(id));
	printRows(sagas, options.json, () => sagas.map(description).join('\n\n'));
}

export async function retry(id: string, options: TargetArguments): Promise<void> {
	const sagas = found(await sagasOf(options).retry({ id }), missing(id, ' that has failed'));
	printRows(sagas, options.json, () =>
		sagas.map(({ command }) => `${command} resumes.`).join('\n'),
	);
}

export async function compensate(id: string, options: TargetArguments): Promise<void> {
	const sagas = found(await sagasOf(options).compensate({ id }), missing(id, ' that goes forward'));
	printRows(sagas, options.json, () =>
		sagas.map(({ command }) => `${command} is being compensated.`).join('\n'),
	);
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

function description(saga: SagaDetails & { readonly service: string }): string {
	const { id, command, input, service, principal, state, attempts, error, steps } = saga;
	const about = details({
		saga: id,
		command,
		input: JSON.stringify(input),
		service,
		for: principal?.subject,
		tenant: principal?.tenant,
		began: new Date(saga.beganAtMs).toISOString(),
		state,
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
