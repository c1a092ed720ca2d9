import { type Administration, administerServices } from '../../../admin/administer.ts';
import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { applyToRows, type BulkTable, selectRows } from '../../../admin/bulk-table.ts';
import {
	type FailedWorkStores,
	failedWorkStores,
	stillFailed,
} from '../../../admin/failed-work-store.ts';
import type { ById } from '../../../admin/schemas.ts';
import type { SqlSession } from '../../../host/database.ts';
import { compensateSagas, retrySagas, skipCompensation } from '../store/interventions.ts';
import { findSaga, listFailed, listJournals, listSagas, selectAllowing } from '../store/listing.ts';
import {
	type SagaAction,
	type SagaDetails,
	type SagaFilter,
	SagasAdmin,
} from './admin-contract.ts';

/** The sagas of one service. */
export interface AdministeredSagas extends AdministeredQueue {
	/** Terminates sagas, and responds to their callers. */
	readonly terminate: (
		session: SqlSession,
		ids: readonly string[],
		reason: string,
	) => Promise<readonly string[]>;
}

/** Implements `SagasAdmin`. @param queues By name of the service. */
export function administerSagas(queues: ReadonlyMap<string, AdministeredSagas>): Administration {
	return administerServices(SagasAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) => readQueue(queue, (session) => listSagas(session, filter, page)),
			show: ({ id }) => readQueue(queue, (session) => findSaga(session, id)),
			journals: (_, page) => readQueue(queue, (session) => listJournals(session, page)),
			select: (request, page) => selectRows(queue, tableOf(queue), { request, page }),
		},
		commands: {
			retry: (saga) => changeOne(queue, 'retry', saga),
			compensate: (saga) => changeOne(queue, 'compensate', saga),
			terminate: (saga) => changeOne(queue, 'terminate', saga),
			skip: ({ id }) =>
				changeQueue(queue, async (session) =>
					(await skipCompensation(session, id)) ? findSaga(session, id) : undefined,
				),
			apply: (batch) => applyToRows(queue, tableOf(queue), batch),
		},
	}));
}

/** The failed sagas for `flotilla work`. @param queues By name of the service. */
export function failedSagas(queues: ReadonlyMap<string, AdministeredQueue>): FailedWorkStores {
	return failedWorkStores('saga', queues, (queue) => ({
		list: (filter, page) => readQueue(queue, (session) => listFailed(session, filter, page)),
		details: async (id) => {
			const saga = await readQueue(queue, (session) => findSaga(session, id));
			return { payload: saga?.input, traceId: saga?.traceId || undefined };
		},
		retry: async (ids) => {
			await changeQueue(queue, (session) => retrySagas(session, ids));
			return [];
		},
		discard: async (id) => {
			throw stillFailed(
				`A saga cannot be discarded, because its steps may have taken effect. Run \`flotilla sagas compensate ${id}\`, or \`terminate\` to leave them in effect.`,
			);
		},
	}));
}

const byOperator = 'an operator has decided so.';

const tableOf = ({ terminate }: AdministeredSagas): BulkTable<SagaAction, SagaFilter> => ({
	matching: ({ action, filter }) => selectAllowing(action, filter),
	actions: {
		retry: retrySagas,
		compensate: (session, ids, now) => compensateSagas(session, ids, byOperator, now),
		terminate: (session, ids) => terminate(session, ids, byOperator),
	},
});

/** @returns The saga after the change; nothing if it does not exist, or does not allow the action. */
function changeOne(
	queue: AdministeredSagas,
	action: SagaAction,
	{ id }: ById,
): Promise<SagaDetails | undefined> {
	return changeQueue(queue, async (session, now) => {
		const changed = await tableOf(queue).actions[action](session, [id], now);
		return changed.length === 0 ? undefined : findSaga(session, id);
	});
}
