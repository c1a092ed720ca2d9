import { type AskedProcesses, askProcesses } from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration } from '../terminal/quantity.ts';
import { details, firstLine, table } from '../terminal/table.ts';

const DAY_MS = 86_400_000;

interface Job {
	/** The sending service. */
	readonly service: string;
	readonly id: string;
	readonly command: string;
	readonly state: 'due' | 'delayed' | 'parked' | 'refused';
	readonly key?: string;
	readonly dueAtMs: number;
	readonly attempts: number;
	readonly error: string;
	readonly sentAtMs: number;
	/** Only in the answer for a single job. */
	readonly input?: unknown;
	readonly principal?: { readonly subject: string; readonly tenant?: string };
}

export async function list(asked: AskedProcesses): Promise<void> {
	const jobs = await askProcesses<Job>(asked, 'GET /jobs');
	printRows(jobs, asked.json, () => {
		if (jobs.length === 0) return 'No job waits here.';
		const rows = jobs.map((job) => [
			job.id,
			job.service,
			job.command,
			stateOf(job),
			String(job.attempts),
			firstLine(job.error),
		]);
		return table([['ID', 'FROM', 'COMMAND', 'STATE', 'FAILURES', 'LAST ERROR'], ...rows]);
	});
}

export async function show(id: string, asked: AskedProcesses): Promise<void> {
	const jobs = await ask('GET /jobs/one', id, asked);
	printRows(jobs, asked.json, () => jobs.map(description).join('\n\n'));
}

export async function retry(id: string, asked: AskedProcesses): Promise<void> {
	const jobs = await ask('POST /jobs/retry', id, asked);
	printRows(jobs, asked.json, () => jobs.map(({ command }) => `${command} runs again.`).join('\n'));
}

export async function drop(id: string, asked: AskedProcesses): Promise<void> {
	const jobs = await ask('POST /jobs/drop', id, asked);
	printRows(jobs, asked.json, () =>
		jobs.map((job) => `This job will never run again:\n${description(job)}`).join('\n'),
	);
}

function ask(route: string, id: string, asked: AskedProcesses): Promise<readonly Job[]> {
	const reason = route === 'POST /jobs/retry' ? ' that waits for a later time or a decision' : '';
	const missing = `There is no job '${id}'${reason} here. See \`flotilla jobs list\`.`;
	return askProcesses(asked, route, { id }, missing);
}

function stateOf({ state, dueAtMs }: Job): string {
	if (state !== 'delayed') return state;
	const waitMs = Math.max(0, dueAtMs - Date.now());
	// Far away, the day says more than the hours until then.
	return waitMs < 2 * DAY_MS
		? `due in ${duration(waitMs)}`
		: `due on ${new Date(dueAtMs).toISOString().slice(0, 10)}`;
}

function description(job: Job): string {
	return details({
		job: job.id,
		command: job.command,
		input: JSON.stringify(job.input),
		from: job.service,
		for: job.principal?.subject,
		tenant: job.principal?.tenant,
		key: job.key,
		sent: new Date(job.sentAtMs).toISOString(),
		state: stateOf(job),
		failures: String(job.attempts),
		'last error': job.error,
	});
}
