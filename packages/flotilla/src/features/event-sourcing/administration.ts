import { type Administration, administerServices } from '../../admin/administer.ts';
import type { Listing, Pager } from '../../admin/page.ts';
import { backgroundContext } from '../../context/background.ts';
import { TraceContext } from '../../context/trace-context.ts';
import type { TenantIds } from '../../database/migrations/tenant-ids.ts';
import type { Host } from '../../host/host.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { type LogAccess, type LogWriter, logOf } from '../events/runner/log-writer.ts';
import { AggregatesAdmin } from './admin-contract.ts';
import type { Repository } from './repository.ts';
import type { Sealer } from './sealer.ts';
import { type ExportedEvent, exportEvents, importEvent } from './transfer.ts';
import { verifyNext } from './verification.ts';

/** The aggregates of a service that runs in this process. */
export interface EventStore {
	readonly service: string;
	readonly unit: UnitOfWork;
	readonly ids: TenantIds;
	readonly repositories: readonly Repository[];
	readonly sealer: Sealer;
}

/** Implements `AggregatesAdmin`. */
export function administerAggregates(
	stores: readonly EventStore[],
	{ random }: Host,
): Administration {
	const context = () => backgroundContext(TraceContext.root(random), undefined);
	const byService = new Map(stores.map((store) => [store.service, store]));
	return administerServices(
		AggregatesAdmin,
		byService,
		({ service, unit, ids, repositories, sealer }) => ({
			queries: {
				list: (_, page) =>
					page.slice(
						repositories.map(({ model }) => ({ aggregate: model.name })),
						({ aggregate }) => [aggregate],
					),
				show: async ({ aggregate, id, tenant, version: atVersion, atMs, count: most }) => {
					const repository = repositories.find(({ model }) => model.name === aggregate);
					if (repository === undefined) return undefined;
					const time = atMs === undefined ? undefined : { time: new Date(atMs) };
					const moment = atVersion === undefined ? time : { version: atVersion };
					return unit.read(context(), async (t) => {
						const { state, version } = await repository.at(t, id, moment, { tenant });
						if (version === 0) return undefined;
						const count = Math.min(version, most);
						const history = await repository.history(t, id, {
							after: version - count,
							count,
							tenant,
						});
						return { version, state, history };
					});
				},
				verify: ({ from, anchor }) =>
					unit.read(context(), (t) =>
						verifyNext(logOf(t).access, repositories, from ?? { anchor }),
					),
				export: ({ keys = false }, page) =>
					unit.read(context(), (t) => exportPage(logOf(t).access, keys, page)),
			},
			commands: {
				import: async ({ lines }) => {
					const models = repositories.map(({ model }) => model);
					let imported = 0;
					await unit.transaction(context(), undefined, async (t) => {
						imported = 0;
						for (const line of lines) {
							if (await importEvent(logOf(t) as LogWriter, { service, models, ids }, line))
								imported++;
						}
					});
					sealer.wake();
					return { imported };
				},
			},
		}),
	);
}

type Exported = ExportedEvent & { readonly position: number };

async function exportPage(
	access: LogAccess,
	hasKeys: boolean,
	page: Pager,
): Promise<Listing<Exported>> {
	const events: Exported[] = [];
	while (events.length < page.count) {
		const after = events.at(-1)?.position ?? Number(page.after?.[0] ?? 0);
		const batch = await exportEvents(access, after, hasKeys);
		if (batch.length === 0) break;
		events.push(...batch);
	}
	return page.of(events, ({ position }) => [position]);
}
