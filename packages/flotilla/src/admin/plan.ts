import { FlotillaError } from '../errors/flotilla-error.ts';
import { homeShard } from '../host/registry.ts';
import { gatewayIdentity } from '../transport/mesh.ts';
import {
	type AdminFailure,
	errorOf,
	type Offer,
	type Source,
	type Survey,
	type SurveyedProcess,
} from './route.ts';

/** Limits a request to a part of the app. */
export interface Selection {
	/** Only this service; in the scope `process`, only the processes that run it. */
	readonly service?: string | undefined;
	/** In the scope `service`: only this shard. A service that is not sharded counts as shard 1. Default: all shards. */
	readonly shard?: number | undefined;
	/** Only the process with this instance name, as `flotilla status` shows it. */
	readonly instance?: string | undefined;
}

/** One execution of an operation. */
export interface Target extends Source {
	readonly process: SurveyedProcess;
	readonly offer: Offer;
}

export interface Plan {
	/** One for each source. */
	readonly targets: readonly Target[];
	readonly failures: readonly AdminFailure[];
	/** Whether the targets cover everything, despite the failures. */
	readonly isComplete: boolean;
}

/**
 * Decides where an operation runs.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`, `FLOTILLA_ADMIN_OPERATION_UNKNOWN`, or the first failure if no
 *   process has responded. Nothing has run.
 */
export function planRequest(operation: string, survey: Survey, selection: Selection): Plan {
	const fatal =
		survey.failures.find(({ code }) => code === 'FLOTILLA_INPUT_INVALID') ??
		(survey.processes.length === 0 ? survey.failures[0] : undefined);
	if (fatal !== undefined) throw errorOf(fatal);
	const processes = selectedProcesses(survey.processes, selection);
	const failures = selectedFailures(survey, selection, processes.length > 0);
	const [offer] = processes.flatMap((one) => one.offer ?? []);
	if (offer === undefined && failures.length === 0) throw unknown(operation, survey, selection);
	if (offer?.requiresService && selection.service === undefined) {
		throw new FlotillaError('FLOTILLA_INPUT_INVALID', `${operation} requires a 'service'.`);
	}
	const offered = processes.flatMap((one) => targetsIn(one, selection));
	const targets = firstOfEach(offered, ({ id }) => id).filter(
		({ service, shard = homeShard }) =>
			service === undefined || shard === (selection.shard ?? shard),
	);
	const absent = selection.instance === undefined ? absentShards(offered, selection) : [];
	const isCovered = (service: string): boolean =>
		processes.some((one) => one.offer !== undefined && one.services.includes(service)) &&
		targets.every((target) => target.service !== service || target.isShared);
	const isHarmless = ({ services }: AdminFailure): boolean => {
		if (offer?.scope === 'app') return true;
		const relevant = services.filter((service) => service === (selection.service ?? service));
		return (
			offer?.scope === 'service' &&
			services.length > 0 &&
			relevant.every((name) => isGateway(name, survey) || isCovered(name))
		);
	};
	const isComplete = absent.length === 0 && failures.every(isHarmless);
	return { targets, failures: [...failures, ...absent], isComplete };
}

/** Reports the shards that no responding process serves. Registries do not know shards, so only the map reveals them. */
function absentShards(offered: readonly Target[], selection: Selection): readonly AdminFailure[] {
	const sharded = offered.filter(({ shard }) => shard !== undefined);
	return [...Map.groupBy(sharded, ({ service }) => service as string)].flatMap(([service, own]) => {
		const failure = (shard: number, message: string): AdminFailure => ({
			services: [service],
			shard,
			code: 'FLOTILLA_UNAVAILABLE',
			message,
			effect: 'none',
		});
		const mapped = own.flatMap(({ shards = [] }) => shards);
		const wanted = new Set(
			selection.shard === undefined ? [homeShard, ...mapped] : [selection.shard],
		);
		const missing = wanted.difference(new Set(own.map(({ shard }) => shard)));
		if (missing.size > 0)
			return [...missing].map((shard) => failure(shard, 'No process of this shard responds.'));
		if (mapped.length > 0 || selection.shard !== undefined) return [];
		return [failure(homeShard, 'Its database does not respond, so further shards may be missing.')];
	});
}

/** A gateway keeps no data. Outside of a mesh, a service may have its name. */
function isGateway(name: string, { processes }: Survey): boolean {
	return name === gatewayIdentity && !processes.some(({ expected }) => expected.includes(name));
}

function targetsIn(process: SurveyedProcess, { service }: Selection): readonly Target[] {
	const { offer } = process;
	if (offer === undefined) return [];
	return offer.sources
		.filter(
			(source) => source.service === undefined || source.service === (service ?? source.service),
		)
		.map((source) => ({ ...source, process, offer }));
}

function selectedProcesses(
	all: readonly SurveyedProcess[],
	{ service, instance }: Selection,
): readonly SurveyedProcess[] {
	return all
		.filter((one) => instance === undefined || one.instance === instance)
		.filter((one) => service === undefined || one.services.includes(service))
		.toSorted((left, right) => left.via.length - right.via.length);
}

function selectedFailures(
	survey: Survey,
	{ service, instance }: Selection,
	hasProcess: boolean,
): readonly AdminFailure[] {
	if (instance !== undefined && hasProcess) return [];
	// Another route may have reached a process.
	const reached = new Set(survey.processes.map((one) => one.instance));
	const failures = survey.failures.filter(({ process = '' }) => !reached.has(process));
	return [...firstOfEach(failures, ({ process }) => process), ...unlisted(survey)].filter(
		({ services }) => service === undefined || services.length === 0 || services.includes(service),
	);
}

/** Reports the services for which discovery has found no process at all. */
function unlisted({ processes, failures }: Survey): readonly AdminFailure[] {
	const found = new Set([...processes, ...failures].flatMap(({ services }) => services));
	const missing = new Set(processes.flatMap(({ expected }) => expected)).difference(found);
	if (missing.size === 0) return [];
	const message = 'The registry lists no instance.';
	return [{ services: [...missing], code: 'FLOTILLA_UNAVAILABLE', message, effect: 'none' }];
}

function unknown(operation: string, { processes }: Survey, selection: Selection): FlotillaError {
	const known = {
		service: processes.flatMap(({ services }) => services),
		instance: processes.map(({ instance }) => instance),
	};
	for (const kind of ['service', 'instance'] as const) {
		const wanted = selection[kind];
		if (wanted === undefined || known[kind].includes(wanted)) continue;
		const names = [...new Set(known[kind])].join(', ');
		const message = `The app has no ${kind} '${wanted}'. It has: ${names}.`;
		return new FlotillaError('FLOTILLA_INPUT_INVALID', message);
	}
	const message = `No selected process has the admin operation ${operation}.`;
	return new FlotillaError('FLOTILLA_ADMIN_OPERATION_UNKNOWN', message);
}

function firstOfEach<T>(items: readonly T[], keyOf: (item: T) => unknown): readonly T[] {
	return [...Map.groupBy(items, keyOf).values()].flatMap((group) => group.slice(0, 1));
}
