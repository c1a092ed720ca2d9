import { type AdminConnection, adminClient, type BulkSelection, WorkAdmin } from 'flotilla/admin';
import type { BulkAction, BulkProposal } from './contract.ts';
import { limits } from './limits.ts';

type FailedAgain = Pick<BulkAction, 'failedAgain' | 'examples'>;

/** Finds the items of a bulk retry whose new attempt has failed. A retry itself only makes them due. */
export async function failedAgain(
	app: AdminConnection,
	{ list, filter, service }: BulkProposal,
	{ items }: BulkSelection,
): Promise<FailedAgain> {
	const kind = { jobs: 'job', sagas: 'saga', work: filter.kind }[list] as never;
	const retried = new Set(
		items.entries().flatMap(([name, own]) => own.map(({ shard, id }) => `${name} ${shard} ${id}`)),
	);
	const found: FailedAgain['examples'] = [];
	let cursor: string | undefined;
	for (let read = 0; read < limits.recheckedRows;) {
		const options = { service, cursor, timeoutMs: limits.questionMs };
		const page = await adminClient(WorkAdmin, app).list({ kind }, options);
		for (const { service, shard, kind, id, state, nextAttemptAtMs } of page.items) {
			const hasFailed = state === 'failed' || nextAttemptAtMs !== undefined;
			if (hasFailed && retried.has(`${service} ${shard} ${id}`))
				found.push({ service, shard, kind, id });
		}
		if (!page.hasMore) break;
		read += Math.max(1, page.items.length);
		({ cursor } = page);
	}
	return { failedAgain: found.length, examples: found.slice(0, limits.bulkExamples) };
}
