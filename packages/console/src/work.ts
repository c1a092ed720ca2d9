import { z } from 'zod';
import { limits } from './limits.ts';
import type { Survey } from './processes.ts';

const located = {
	process: z.string().describe('The process that told of it.'),
	service: z.string(),
};
const failures = { attempts: z.int(), error: z.string() };

const Reader = z.object({
	...located,
	reader: z.string(),
	waiting: z.int(),
	oldestAtMs: z.number().optional(),
	parked: z.int(),
});
const ParkedKey = z.object({ ...located, ...failures, reader: z.string(), key: z.string() });
const Task = z.object({
	...located,
	...failures,
	id: z.string(),
	command: z.string(),
	state: z.string(),
});
const Job = Task.extend({ sentAtMs: z.number(), dueAtMs: z.number() });
const Saga = Task.extend({
	isOpen: z.boolean().describe('False once it has ended.'),
	beganAtMs: z.number(),
	changedAtMs: z.number(),
	wakeAtMs: z.number().optional(),
});
const Transaction = z.object({
	...located,
	id: z.string(),
	coordinator: z.string(),
	ageMs: z.number(),
});
const Lock = z.object({
	...located,
	name: z.string(),
	kind: z.string(),
	holder: z.object({ instance: z.string(), token: z.number(), ttlMs: z.number() }),
	waiters: z.array(z.object({ instance: z.string() })),
});
const Group = z.object({
	member: z.string().describe('The member whose view this is.'),
	protocol: z.string(),
	term: z.number(),
	leader: z.string().nullable(),
	decided: z.number(),
	members: z.array(
		z.object({
			name: z.string(),
			address: z.string(),
			role: z.string(),
			behind: z.number().nullable(),
		}),
	),
});

/** A saga with its journal. Input and results stay in the service: they may be personal. */
export const SagaJournal = Saga.extend({
	traceId: z.string(),
	steps: z.array(z.object({ name: z.string(), state: z.string(), atMs: z.number() })),
});

/** Everything that waits, as the processes tell it now. */
export const Work = z.object({
	asked: z.int().describe('The number of processes.'),
	unreachable: z
		.array(z.string())
		.describe('The processes whose work is missing, or a part of it.'),
	readers: z.array(Reader),
	parked: z.array(ParkedKey),
	jobs: z.array(Job),
	sagas: z.array(Saga),
	transactions: z.array(Transaction).describe('Those in doubt, once for each participant.'),
	locks: z.array(Lock),
	groups: z.array(Group),
});

/** Asks all processes. The instances of a service share its database, so their rows count once. */
export async function readWork(survey: Survey): Promise<z.infer<typeof Work>> {
	const [readers, parked, jobs, sagas, transactions, locks, groups] = await Promise.all([
		survey.rows('/events', Reader),
		survey.rows('/events/parked', ParkedKey),
		survey.rows('/jobs', Job),
		survey.rows('/sagas', Saga),
		survey.rows('/transactions', Transaction),
		survey.rows('/locks', Lock, 'locks'),
		survey.rows('/members', Group),
	]);
	return {
		asked: survey.asked,
		unreachable: [...survey.unreachable],
		readers: distinct(
			readers.toSorted((a, b) => b.waiting - a.waiting),
			'service',
			'reader',
		),
		parked: distinct(parked.toSorted(byFailures), 'service', 'reader', 'key'),
		jobs: distinct(jobs.toSorted(byFailures), 'service', 'id'),
		sagas: distinct(
			sagas.toSorted((a, b) => byFailures(a, b) || Number(b.isOpen) - Number(a.isOpen)),
			'service',
			'id',
		),
		transactions: distinct(transactions, 'service', 'id'),
		locks: distinct(locks, 'service', 'kind', 'name'),
		groups,
	};
}

function byFailures(a: { readonly attempts: number }, b: { readonly attempts: number }): number {
	return b.attempts - a.attempts;
}

function distinct<Row>(rows: readonly Row[], ...key: readonly (keyof Row)[]): Row[] {
	const byKey = new Map(rows.map((row) => [JSON.stringify(key.map((field) => row[field])), row]));
	return [...byKey.values()].slice(0, limits.answerRows);
}
