import { type AskedProcesses, askProcesses } from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { details, firstLine, table } from '../terminal/table.ts';

interface Saga {
	readonly service: string;
	readonly id: string;
	readonly command: string;
	/** `running`, `waiting`, `compensating`, `blocked`, `answered`, `compensated`, or the code of a declared error. */
	readonly state: string;
	readonly attempts: number;
	readonly error: string;
	readonly beganAtMs: number;
	readonly changedAtMs: number;
	/** Only in the answer for a single saga. */
	readonly input?: unknown;
	readonly principal?: { readonly subject: string; readonly tenant?: string };
	readonly steps?: readonly Step[];
}

interface Step {
	readonly name: string;
	readonly state: string;
	readonly atMs: number;
	readonly result?: unknown;
}

export async function list(asked: AskedProcesses): Promise<void> {
	const sagas = await askProcesses<Saga>(asked, 'GET /sagas');
	printRows(sagas, asked.json, () => {
		if (sagas.length === 0) return 'There are no sagas here.';
		const rows = sagas.map(({ id, command, state, attempts, error, beganAtMs }) => [
			id,
			command,
			state,
			`${duration(Date.now() - beganAtMs)} ago`,
			String(attempts),
			firstLine(error),
		]);
		return table([['ID', 'COMMAND', 'STATE', 'BEGAN', 'FAILURES', 'LAST ERROR'], ...rows]);
	});
}

export async function show(id: string, asked: AskedProcesses): Promise<void> {
	const sagas = await ask('GET /sagas/one', id, asked);
	printRows(sagas, asked.json, () => sagas.map(description).join('\n\n'));
}

export async function retry(id: string, asked: AskedProcesses): Promise<void> {
	const sagas = await ask('POST /sagas/retry', id, asked, ' that is blocked or fails');
	printRows(sagas, asked.json, () => sagas.map(({ command }) => `${command} goes on.`).join('\n'));
}

export async function compensate(id: string, asked: AskedProcesses): Promise<void> {
	const sagas = await ask('POST /sagas/compensate', id, asked, ' that goes forward');
	printRows(sagas, asked.json, () =>
		sagas.map(({ command }) => `${command} is being compensated.`).join('\n'),
	);
}

function ask(
	route: string,
	id: string,
	asked: AskedProcesses,
	condition = '',
): Promise<readonly Saga[]> {
	const missing = `There is no saga '${id}'${condition} here. See \`flotilla sagas list\`.`;
	return askProcesses(asked, route, { id }, missing);
}

function description(saga: Saga): string {
	const { id, command, input, service, principal, state, attempts, error, steps = [] } = saga;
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
