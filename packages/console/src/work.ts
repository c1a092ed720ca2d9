import { basename, isAbsolute } from 'node:path';
import { isFlotillaError } from 'flotilla';
import {
	type AdminCallOptions,
	type AdminConnection,
	type AdminFailure,
	type AdminOrigin,
	type AdminPage,
	adminClient,
	allPages,
	EventsAdmin,
	JobsAdmin,
	LeasesAdmin,
	LocksAdmin,
	ProcessesAdmin,
	SagasAdmin,
	TransactionsAdmin,
	WorkAdmin,
} from 'flotilla/admin';
import type { Work } from './contract.ts';
import { limits } from './limits.ts';

type Query<Item> = (options: AdminCallOptions) => Promise<AdminPage<Item>>;

/** Reads lists of the operator API, and collects what is missing from them. */
export class Lists {
	readonly unreachable = new Set<string>();
	readonly truncated = new Set<string>();

	/** Reads the first rows of a list. @param parts Its queries, the most urgent first. */
	async first<Item>(name: string, ...parts: readonly Query<Item>[]): Promise<Item[]> {
		const options = { limit: limits.resultRows, timeoutMs: limits.questionMs };
		const pages = await Promise.all(parts.map((query) => this.#read(name, query, options)));
		const items = pages.flatMap((page) => page?.items ?? []);
		if (items.length > limits.resultRows || pages.some((page) => page?.hasMore)) {
			this.truncated.add(name);
		}
		return items.slice(0, limits.resultRows);
	}

	async all<Item>(name: string, query: Query<Item>): Promise<readonly Item[]> {
		const whole: Query<Item> = (options) => allPages(query, options);
		return (await this.#read(name, whole, { timeoutMs: limits.questionMs }))?.items ?? [];
	}

	/** A list that fails does not hide the others. */
	async #read<Item>(name: string, query: Query<Item>, options: AdminCallOptions) {
		try {
			const page = await query(options);
			for (const failure of page.failures) this.unreachable.add(placeOf(failure));
			return page;
		} catch {
			this.unreachable.add(name);
			return undefined;
		}
	}
}

/** Reads one page of a search. @param errors Makes the error that shows the operator why it has failed. */
export async function search<Item>(
	query: Query<Item>,
	place: Pick<AdminCallOptions, 'service' | 'cursor'>,
	errors: { failed(data: { reason: string }): Error },
): Promise<{ rows: Item[]; next: string | undefined; unreachable: string[] }> {
	try {
		const page = await query({ ...place, limit: limits.searchRows });
		const next = page.hasMore ? page.cursor : undefined;
		return { rows: [...page.items], next, unreachable: page.failures.map(placeOf) };
	} catch (error) {
		throw isFlotillaError(error) ? errors.failed({ reason: error.message }) : error;
	}
}

export async function readWork(app: AdminConnection): Promise<Work> {
	const lists = new Lists();
	const listWork = adminClient(WorkAdmin, app).list;
	const listJobs = adminClient(JobsAdmin, app).list;
	const listSagas = adminClient(SagasAdmin, app).list;
	const [processes, readers, failed, jobs, sagas, transactions, locks, leases] = await Promise.all([
		lists.all('processes', (page) => adminClient(ProcessesAdmin, app).list({}, page)),
		lists.all('subscribers', (page) => adminClient(EventsAdmin, app).readers({}, page)),
		lists.first(
			'pieces of failed work',
			(page) => listWork({ state: 'failed' }, page),
			(page) => listWork({ state: 'retrying' }, page),
		),
		lists.first(
			'jobs',
			(page) => listJobs({ failing: true }, page),
			(page) => listJobs({ failing: false }, page),
		),
		lists.first(
			'sagas',
			(page) => listSagas({ failing: true }, page),
			(page) => listSagas({ failing: false, open: true }, page),
			(page) => listSagas({ open: false }, page),
		),
		lists.first('transactions', (page) => adminClient(TransactionsAdmin, app).list({}, page)),
		lists.first('locks', (page) => adminClient(LocksAdmin, app).list({}, page)),
		lists.first('leases', (page) => adminClient(LeasesAdmin, app).list({}, page)),
	]);
	return {
		asked: processes.length,
		unreachable: [...lists.unreachable],
		truncated: [...lists.truncated],
		readers: readers.toSorted((a, b) => b.waiting - a.waiting),
		failed: distinct(failed),
		jobs: distinct(jobs).toSorted(byFailures),
		sagas: distinct(sagas),
		transactions,
		locks: [
			...locks,
			...leases.map(({ service, shard, name, instance, ttlMs }) => ({
				service,
				shard,
				name,
				kind: 'task',
				holder: { instance, token: 0, ttlMs },
				waiters: [],
			})),
		],
	};
}

/** The connection of a console that knows no process. */
export const nowhere: AdminConnection = {
	admin: async () => ({ items: [], hasMore: false, cursor: '', failures: [], isComplete: true }),
};

/** A local process has the name of its data directory, as on the other pages. */
export function placeOf({ process, services, shard }: AdminFailure): string {
	const names = withShard(services.join(', '), shard);
	if (process === undefined) return names;
	if (isAbsolute(process)) return basename(process);
	return services.length === 0 ? process : `${names} (${process})`;
}

export function withShard(service: string, shard: number | undefined): string {
	return shard === undefined ? service : `${service} on shard ${shard}`;
}

function byFailures(a: { readonly attempts: number }, b: { readonly attempts: number }): number {
	return b.attempts - a.attempts;
}

/** An item may change its state between the queries of one list. */
function distinct<Row extends AdminOrigin<'service'> & { id: string; kind?: string }>(
	rows: readonly Row[],
): Row[] {
	return [
		...new Map(
			rows.map((row) => [`${row.service} ${row.shard} ${row.kind} ${row.id}`, row]),
		).values(),
	];
}
