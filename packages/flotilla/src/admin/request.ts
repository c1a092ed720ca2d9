import { z } from 'zod';
import { decodeCursor, encodeCursor, mergePages, type SourceResult } from './cursor.ts';
import { adminLimits } from './limits.ts';
import { planRequest, type Selection, type Target } from './plan.ts';
import {
	type AdminFailure,
	errorOf,
	failureOf,
	Limit,
	parseMessage,
	type Route,
	Timeout,
} from './route.ts';

/** Options of a call of the operator API. */
export interface AdminCallOptions extends Selection {
	/** The maximum number of items of a query, 1 to 1_000. Default: 100. A page of large items has fewer. */
	readonly limit?: number | undefined;
	/** The `cursor` of the previous page. */
	readonly cursor?: string | undefined;
	/** How long each process may take, 1 to 3_600_000 ms. Default: the timeout of the operation. */
	readonly timeoutMs?: number | undefined;
}

/** A call of the operator API: the body of `POST /admin/CONTRACT/OPERATION`. */
export interface AdminRequest extends AdminCallOptions {
	/** JSON that matches the input schema of the operation. Default: `{}`. */
	readonly input?: unknown;
}

/** The result of an admin operation, merged over all services and processes. */
export interface AdminPage<Item = object> {
	readonly items: readonly Item[];
	/** Whether further items follow `cursor`. Always false for a command. */
	readonly hasMore: boolean;
	/** The position after `items`. Pass it to get the next page, or later to get the items that were appended since. */
	readonly cursor: string;
	/** The processes that could not be reached, or in which the operation failed. */
	readonly failures: readonly AdminFailure[];
	/** False if `failures` may hide items. An unreachable instance hides nothing if another one shares its database. */
	readonly isComplete: boolean;
}

const Request = z.strictObject({
	input: z.unknown().default({}),
	service: z.string().optional(),
	shard: z.int().min(1).optional(),
	instance: z.string().optional(),
	limit: Limit.default(100),
	cursor: z.string().optional(),
	timeoutMs: Timeout.optional(),
});

/**
 * Runs an admin operation in all processes behind a route, and merges their results.
 *
 * @param body An `AdminRequest` as JSON.
 * @throws {FlotillaError} Like `planRequest`, or the first failure if the operation has failed everywhere.
 */
export async function execute(route: Route, operation: string, body: string): Promise<AdminPage> {
	const request = parseMessage(Request, body, 'FLOTILLA_INPUT_INVALID');
	const { input, limit, timeoutMs } = request;
	const before = decodeCursor(operation, request.cursor);
	const surveyMs = Math.min(timeoutMs ?? Infinity, adminLimits.surveyTimeoutMs);
	const survey = await route.survey({ operation, input, timeoutMs: surveyMs, forward: true });
	const plan = planRequest(operation, survey, request);
	const run = async (target: Target): Promise<SourceResult | AdminFailure> => {
		const {
			id,
			service,
			shard,
			process: { instance, services: all, via },
			offer,
		} = target;
		try {
			const { entries, hasMore } = await route.run({
				operation,
				input,
				service,
				limit,
				via,
				after: offer.kind === 'query' ? before.get(id) : undefined,
				timeoutMs: timeoutMs ?? offer.timeoutMs,
			});
			const located = entries.map(({ key, item }) => ({
				key,
				item: { ...originOf(target), ...item },
			}));
			return { id, entries: located, hasMore };
		} catch (error) {
			const services = service === undefined ? all : [service];
			const failure = failureOf(error, { process: instance, services, ...(shard && { shard }) });
			return offer.kind === 'query' ? { ...failure, effect: 'none' } : failure;
		}
	};
	const outcomes = await Promise.all(plan.targets.map(run));
	const results = outcomes.filter((outcome) => 'entries' in outcome);
	const failed = outcomes.filter((outcome) => 'code' in outcome);
	const worst = failed.find(({ effect }) => effect !== 'none') ?? failed[0];
	const isCommand = plan.targets[0]?.offer.kind === 'command';
	// The shards that lack an item must not hide the error of the one that has it.
	const isOnShards =
		isCommand && request.service !== undefined && plan.targets[0]?.shard !== undefined;
	const counted = isOnShards ? results.filter(({ entries }) => entries.length > 0) : results;
	if (counted.length === 0 && worst !== undefined) throw errorOf(worst);
	const { items, positions, hasMore } = mergePages(results, before, isCommand ? Infinity : limit);
	return {
		items,
		hasMore,
		cursor: encodeCursor(operation, positions),
		failures: [...plan.failures, ...failed],
		isComplete: plan.isComplete && failed.length === 0,
	};
}

function originOf({ offer, service, shard, process: { instance } }: Target): object {
	if (offer.scope === 'app') return {};
	return offer.scope === 'service' ? { service, ...(shard && { shard }) } : { instance };
}
