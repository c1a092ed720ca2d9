// A request takes two steps. `survey` finds the processes, which validate the input and change nothing. Then `run`
// executes the operation once for each source of data.

import { z } from 'zod';
import { parseForeignJson, roundingProblem } from '../database/rows/exact-numbers.ts';
import { isErrorCode } from '../errors/error-table.ts';
import { errorText } from '../errors/error-text.ts';
import { type Effect, FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { bareMessage } from '../transport/error-body.ts';
import type { AdminScope } from './contract.ts';
import { adminLimits } from './limits.ts';
import type { SortKey } from './page.ts';
import { objectOf, type SchemaOf } from './schemas.ts';

/** A way to reach one or more processes: directly, over the transport, or over HTTP. */
export interface Route {
	survey(request: SurveyRequest): Promise<Survey>;
	run(request: RunRequest): Promise<RunResult>;
}

export interface SurveyRequest {
	/** `jobs/list` */
	readonly operation: string;
	readonly input: unknown;
	/** How long each process may take. */
	readonly timeoutMs: number;
	/** Whether to ask the other processes of the app, too. */
	readonly forward: boolean;
}

export interface Survey {
	readonly processes: readonly SurveyedProcess[];
	readonly failures: readonly AdminFailure[];
}

export interface SurveyedProcess {
	readonly app: string;
	readonly instance: string;
	/** The services that run there. */
	readonly services: readonly string[];
	/** The services that should run somewhere. */
	readonly expected: readonly string[];
	/** The path to the process. Each route that forwards adds a step in front. */
	readonly via: readonly string[];
	/** Absent if the process does not have the operation. */
	readonly offer?: Offer | undefined;
}

export interface Offer {
	readonly kind: 'query' | 'command';
	readonly scope: AdminScope;
	readonly requiresService: boolean;
	readonly timeoutMs: number;
	readonly sources: readonly Source[];
}

/** A place where an operation runs. Processes that share their data report the same `id`. */
export interface Source {
	readonly id: string;
	readonly service?: string | undefined;
	readonly isShared: boolean;
	/** Set if the service is sharded. */
	readonly shard?: number | undefined;
	/** All shards of the service. Only shard 1 knows them, and only while its database responds. */
	readonly shards?: readonly number[] | undefined;
}

export interface RunRequest extends Omit<SurveyRequest, 'forward'> {
	readonly via: readonly string[];
	readonly service?: string | undefined;
	readonly after?: SortKey | undefined;
	readonly limit: number;
}

export interface RunResult {
	readonly entries: readonly { readonly key: SortKey; readonly item: object }[];
	readonly hasMore: boolean;
}

/** A process that could not be reached, or in which the operation failed. */
export interface AdminFailure {
	/** Its instance name, or else its address. Absent if the registry lists no process for `services`. */
	readonly process?: string | undefined;
	/** The affected services. Empty if they are unknown. */
	readonly services: readonly string[];
	/** The affected shard of a sharded service, if it is known. */
	readonly shard?: number | undefined;
	/** An error code, such as `FLOTILLA_CONNECTION_FAILED`. */
	readonly code: string;
	readonly message: string;
	/** Whether the operation may have taken effect there. */
	readonly effect: Effect;
}

const names = z.array(z.string());

export const SortKeySchema: SchemaOf<SortKey> = z.array(z.union([z.string(), z.number()]));
export const Limit: z.ZodInt = z.int().min(1).max(adminLimits.pageItems);
export const Timeout: z.ZodNumber = z.number().min(1).max(3_600_000);

const request = { operation: z.string(), input: z.unknown(), timeoutMs: Timeout };

export const SurveyRequest: SchemaOf<SurveyRequest> = objectOf<SurveyRequest>({
	...request,
	forward: z.boolean(),
});

export const RunRequest: SchemaOf<RunRequest> = objectOf<RunRequest>({
	...request,
	via: names,
	service: z.string().optional(),
	after: SortKeySchema.optional(),
	limit: Limit,
});

const Offer = objectOf<Offer>({
	kind: z.enum(['query', 'command']),
	scope: z.enum(['service', 'process', 'app']),
	requiresService: z.boolean(),
	timeoutMs: Timeout,
	sources: z.array(
		objectOf<Source>({
			id: z.string(),
			service: z.string().optional(),
			isShared: z.boolean(),
			shard: z.int().optional(),
			shards: z.array(z.int()).optional(),
		}),
	),
});

export const Survey: SchemaOf<Survey> = objectOf<Survey>({
	processes: z.array(
		objectOf<SurveyedProcess>({
			app: z.string(),
			instance: z.string(),
			services: names,
			expected: names,
			via: names,
			offer: Offer.optional(),
		}),
	),
	failures: z.array(
		objectOf<AdminFailure>({
			process: z.string().optional(),
			services: names,
			shard: z.int().optional(),
			code: z.string(),
			message: z.string(),
			effect: z.enum(['none', 'unknown', 'done']),
		}),
	),
});

export const RunResult: SchemaOf<RunResult> = objectOf<RunResult>({
	entries: z.array(z.object({ key: SortKeySchema, item: z.looseObject({}) })),
	hasMore: z.boolean(),
});

/**
 * Parses a message of another process or of an operator.
 *
 * @throws {FlotillaError} `code`: it is not JSON, or does not match the schema.
 */
export function parseMessage<T>(
	schema: z.ZodType<T>,
	text: string,
	code: 'FLOTILLA_INPUT_INVALID' | 'FLOTILLA_OUTPUT_INVALID',
): T {
	let json: unknown;
	try {
		json = parseForeignJson(text, (numeral) => {
			throw new FlotillaError(code, `${roundingProblem(numeral)}.`);
		});
	} catch (error) {
		if (!(error instanceof SyntaxError)) throw error;
		throw new FlotillaError(code, 'A message of the operator API is not JSON.');
	}
	const { success, data, error } = schema.safeParse(json);
	if (success) return data;
	const issues = error.issues
		.slice(0, 10)
		.map(({ path, message }) => `${path.length > 0 ? `${path.join('.')}: ` : ''}${message}`);
	throw new FlotillaError(code, `A message of the operator API is invalid: ${issues.join('; ')}.`);
}

export function failureOf(
	error: unknown,
	place: Pick<AdminFailure, 'process' | 'services' | 'shard'>,
): AdminFailure {
	if (!isFlotillaError(error)) {
		return {
			...place,
			code: 'FLOTILLA_HANDLER_FAILED',
			message: errorText(error),
			effect: 'unknown',
		};
	}
	return { ...place, code: error.code, message: bareMessage(error), effect: error.effect };
}

/** Equal for failures in the same place. */
export function placeKey({ process, services, shard }: AdminFailure): string {
	return `${process} ${services} ${shard}`;
}

export function errorOf({ code, message, effect }: AdminFailure): FlotillaError {
	return new FlotillaError(isErrorCode(code) ? code : 'FLOTILLA_HANDLER_FAILED', message, {
		effect,
	});
}

/** A route to processes that `combine` can name. */
export interface NamedRoute extends Route {
	/** Unique among the combined routes, and the same in the next request. */
	readonly name: string;
	/** The services behind it, if they are known without asking. */
	readonly services?: readonly string[];
	/** The names by which other routes report its process. */
	readonly aliases?: readonly string[];
}

/** Creates a route that only reports why it leads nowhere. */
export function brokenRoute(
	place: Pick<NamedRoute, 'name' | 'services'>,
	error: unknown,
): NamedRoute {
	const fail = (): Promise<never> => Promise.reject(error);
	return { ...place, survey: fail, run: fail };
}

/** Joins routes into one. A route that fails hides no other. Earlier routes are preferred. */
export function combine(routes: readonly NamedRoute[]): Route {
	return {
		survey: async (request) => {
			const surveys = await Promise.all(routes.map((route) => surveyThrough(route, request)));
			const failures = surveys.flatMap((survey) => survey.failures);
			const reported = routes
				.filter(({ name }) => failures.some(({ process }) => process === name))
				.flatMap(({ aliases = [] }) => aliases);
			return {
				processes: surveys.flatMap(({ processes }) => processes),
				failures: failures.filter(({ process = '' }) => !reported.includes(process)),
			};
		},
		run: async ({ via: [name, ...via], ...request }) => {
			const route = routes.find((one) => one.name === name);
			if (route !== undefined) return route.run({ ...request, via });
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', `The process ${name} has just stopped.`);
		},
	};
}

async function surveyThrough(route: NamedRoute, request: SurveyRequest): Promise<Survey> {
	const { name, services = [] } = route;
	try {
		const { processes, failures } = await route.survey(request);
		return { processes: processes.map((one) => ({ ...one, via: [name, ...one.via] })), failures };
	} catch (error) {
		const failure = failureOf(error, { process: name, services });
		return { processes: [], failures: [{ ...failure, effect: 'none' }] };
	}
}
