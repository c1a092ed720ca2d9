import { backgroundContext } from '../../context/background.ts';
import { TraceContext } from '../../context/trace-context.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import type { OperationsHandler } from '../../service/feature.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { wholeNumber } from '../events/administration.ts';
import { type LogWriter, logOf } from '../events/log-writer.ts';
import type { Repository } from './repository.ts';
import type { Sealer } from './sealer.ts';
import { exportEvents, importEvent } from './transfer.ts';
import { verifyNext } from './verification.ts';

/** The aggregates of a service that runs in this process. */
export interface EventStore {
	readonly service: string;
	readonly unit: UnitOfWork;
	readonly repositories: readonly Repository[];
	readonly sealer: Sealer;
}

/** The requests of `flotilla events show`, `verify`, `export` and `import`. Each handles one page of one service. */
export function aggregateOperations(
	stores: readonly EventStore[],
	{ random }: Host,
): Readonly<Record<string, OperationsHandler>> {
	const context = () => backgroundContext(TraceContext.root(random), undefined);
	const storeOf = (query: URLSearchParams): EventStore =>
		stores.find(({ service }) => service === query.get('service')) ?? refuse(query, 'service');
	return {
		'GET /aggregates': async () =>
			stores.map(({ service, repositories }) => ({
				service,
				aggregates: repositories.map(({ model }) => model.name),
			})),
		'GET /aggregates/stream': ({ query }) => {
			const { service, unit, repositories } = storeOf(query);
			const repository =
				repositories.find(({ model }) => model.name === query.get('aggregate')) ??
				refuse(query, 'aggregate');
			const id = query.get('id') ?? '';
			const time = query.has('atMs') ? { time: new Date(wholeNumber(query, 'atMs')) } : undefined;
			const moment = query.has('version') ? { version: wholeNumber(query, 'version') } : time;
			return unit.read(context(), async (t) => {
				const { state, version } = await repository.at(t, id, moment);
				const count = Math.min(version, wholeNumber(query, 'count'));
				const history = await repository.history(t, id, { after: version - count, count });
				return [{ service, version, state, history }];
			});
		},
		'GET /aggregates/verify': ({ query }) => {
			const { unit, repositories } = storeOf(query);
			const from = JSON.parse(query.get('from') ?? '{}');
			return unit.read(context(), async (t) => [
				await verifyNext(logOf(t).access, repositories, from),
			]);
		},
		'GET /aggregates/export': ({ query }) =>
			storeOf(query).unit.read(context(), (t) =>
				exportEvents(logOf(t).access, wholeNumber(query, 'after'), query.has('keys')),
			),
		'POST /aggregates/import': async ({ query, body }) => {
			const { service, unit, repositories, sealer } = storeOf(query);
			const models = repositories.map(({ model }) => model);
			let imported = 0;
			await unit.transaction(context(), undefined, async (t) => {
				imported = 0;
				for (const line of body.split('\n')) {
					if (await importEvent(logOf(t) as LogWriter, { service, models }, line)) imported++;
				}
			});
			sealer.wake();
			return [{ imported }];
		},
	};
}

function refuse(query: URLSearchParams, name: string): never {
	throw new FlotillaError(
		'FLOTILLA_INPUT_INVALID',
		`This process keeps no streams of the ${name} '${query.get(name)}'.`,
	);
}
