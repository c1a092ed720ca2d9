import type { CallPipeline } from '../call/call-pipeline.ts';
import { createClient, type Invoker } from '../call/client.ts';
import type { FileTransfers } from '../call/files/file-transfers.ts';
import type { Logger } from '../call/logger.ts';
import { ResilientCallers } from '../call/resilient-callers.ts';
import { currentTenant, requireTenant } from '../context/current.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import type { LogLevel } from '../host/logs.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { callingCommand, callingContext, requireDatabase } from '../work/calling-context.ts';
import { CommandRunner } from '../work/command.ts';
import { withoutRecords } from '../work/command-rules.ts';
import { logLateFailure } from '../work/late-failure.ts';
import type { SnapshotRequest } from '../work/unit-hooks.ts';
import type { UnitOfWork } from '../work/unit-of-work.ts';
import { cryptographyOfCalls } from './cryptography-of-calls.ts';
import { countedIfDeprecated } from './deprecated-calls.ts';
import type { FeatureInstance, WithMiddleware } from './feature.ts';
import { extendEnvironment, transactionMembers } from './feature-members.ts';
import { applyMiddleware } from './middleware.ts';
import { missingFeature, optionalMembers } from './optional-features.ts';
import { withRequiredPrincipal } from './required-principal.ts';
import { serveOlderVersion } from './serve-older-version.ts';
import { servedVersionsOf } from './served-versions.ts';
import type { AnyHandler, AnyImplementation, Service } from './service.ts';

export interface StartServiceParts {
	readonly service: Service;
	/** Its settings, checked. */
	readonly settings: unknown;
	/** The transactions of the service; `undefined` when it has no database. */
	readonly unit: UnitOfWork | undefined;
	/** The features that apply to the service. */
	readonly features: readonly FeatureInstance[];
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly calls: CallPipeline;
	/** Present if the app has a bucket. */
	readonly files?: FileTransfers | undefined;
	readonly limits: Limits;
}

/**
 * Creates the environment of a service, and registers its handlers.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the implementation does not match the contract.
 */
export function startService(parts: StartServiceParts): void {
	const { service, unit, features, host, telemetry, calls } = parts;
	const { contract } = service;
	const logger = loggerOf(telemetry, contract.name);
	const commands = unit && new CommandRunner(unit, host, servedVersionsOf(service));
	for (const feature of features) {
		if (feature.transactionOf) unit?.join(transactionMembers(service, feature, logger));
	}
	const environment = environmentOf(parts, commands, logger);
	const implementation = service.implement(environment as never);
	checkMembers(service, implementation, features);
	checkComplete(service, implementation);
	for (const operation of contract.operations.values()) {
		const handlers = operation.kind === 'query' ? implementation.queries : implementation.commands;
		const handler = withRequiredPrincipal(operation, handlers?.[operation.name] as AnyHandler);
		if (
			operation.kind === 'command' &&
			commands === undefined &&
			!operation.idempotent &&
			!service.isMachine
		) {
			reject(`the command ${operation.address} needs a database or \`idempotent: true\``);
		}
		const isCommand = operation.kind === 'command' && !service.isMachine;
		const run = isCommand ? (commands?.idempotent(handler) ?? withoutRecords(handler)) : handler;
		const counted = countedIfDeprecated(
			operation,
			applyMiddleware(features, operation, run),
			telemetry,
		);
		calls.register({
			operation,
			run: counted,
			logger,
			hasRecord: isCommand ? commands?.hasRecord : undefined,
		});
	}
	for (const older of service.olderVersions ?? [])
		serveOlderVersion(older, { calls, logger, telemetry });
	const withMiddleware: WithMiddleware = (operation, run) =>
		applyMiddleware(features, operation, run);
	for (const feature of features) {
		takeMembers(feature, service, implementation);
		feature.implemented?.(service, implementation, withMiddleware);
	}
}

function takeMembers(
	feature: FeatureInstance,
	service: Service,
	implementation: AnyImplementation,
): void {
	const takers: Readonly<Record<string, (service: Service, member: unknown) => void>> =
		feature.implementationMembers ?? {};
	for (const [name, member] of Object.entries(implementation)) {
		if (member !== undefined) takers[name]?.(service, member);
	}
}

function environmentOf(
	{ service, settings, unit, features, host, telemetry, calls, files }: StartServiceParts,
	commands: CommandRunner | undefined,
	log: Logger,
): object {
	const { name } = service.contract;
	const invoker = files?.around(invokerOf(name, calls)) ?? invokerOf(name, calls);
	const call = Object.fromEntries(
		Object.entries(service.needs).map(([need, contract]) => {
			const added = features.map((one) => one.clientOf?.(service, contract));
			return [need, Object.freeze(Object.assign({}, ...added, createClient(contract, invoker)))];
		}),
	);
	const resilientCallers = new ResilientCallers({ host, log });
	telemetry.metrics.observe(() => resilientCallers.observe(telemetry.metrics, name));
	const transact = async (work: never): Promise<unknown> => {
		requireDatabase(unit, name);
		return commands?.transaction(callingCommand(name), work);
	};
	const readOne = async (work: never, after: SnapshotRequest['after']): Promise<unknown> =>
		requireDatabase(unit, name).read(callingContext(name, 'read'), work, after);
	const environment = {
		call,
		settings,
		crypto: cryptographyOfCalls(host.crypto),
		currentTenant,
		requireTenant,
		resilient: resilientCallers.resilient,
		log,
		tx: (work: never) => logLateFailure(host, transact(work)),
		read: (work: never, options?: Pick<SnapshotRequest, 'after'>) =>
			logLateFailure(host, readOne(work, options?.after)),
	};
	const added = features.map((one) => one.environmentOf?.(service, commands));
	return extendEnvironment(name, environment, added);
}

/** A mesh must know the caller also where no call is running, as in a subscriber. */
function invokerOf(peer: string, calls: CallPipeline): Invoker {
	if (calls.mesh === undefined) return calls;
	return {
		invoke: (operation, input, options) => calls.invoke(operation, input, { ...options, peer }),
		stream: (operation, input, options) => calls.stream(operation, input, { ...options, peer }),
	};
}

const MEMBERS = ['queries', 'commands', 'on', 'schedules', 'start', 'stop'];

/** The compiler allows further members in the result of a function. */
function checkMembers(
	{ contract, outbound }: Service,
	implementation: AnyImplementation,
	features: readonly FeatureInstance[],
): void {
	const added = features.flatMap(({ implementationMembers = {} }) =>
		Object.keys(implementationMembers),
	);
	const known = [...MEMBERS, ...added];
	const stray = Object.keys(implementation).find((name) => !known.includes(name));
	if (stray === undefined || outbound !== undefined) return;
	const feature = optionalMembers('implementation').get(stray);
	if (feature !== undefined) throw missingFeature(contract.name, stray, feature);
	reject(`'${contract.name}' returns the unknown member '${stray}'; known are ${known.join(', ')}`);
}

/** Finds missing handlers in plain JavaScript, where the compiler does not. */
function checkComplete({ contract, needs }: Service, implementation: AnyImplementation): void {
	for (const { kind, name, address } of contract.operations.values()) {
		const handlers = kind === 'query' ? implementation.queries : implementation.commands;
		if (typeof handlers?.[name] !== 'function') reject(`${address} has no handler`);
	}
	for (const kind of ['queries', 'commands'] as const) {
		for (const name of Object.keys(implementation[kind] ?? {})) {
			if (!contract.operations.has(name)) {
				reject(`'${contract.name}' has a handler for '${name}', which its contract lacks`);
			}
		}
	}
	for (const [need, subscribers] of Object.entries(implementation.on ?? {})) {
		const emitter = needs[need];
		if (emitter === undefined)
			reject(`'${contract.name}' subscribes to '${need}', which is missing from its needs`);
		for (const event of Object.keys(subscribers ?? {})) {
			if (!emitter.events.has(event)) {
				reject(
					`'${contract.name}' subscribes to '${event}' of '${emitter.name}', which has no such event`,
				);
			}
		}
	}
}

export function loggerOf(telemetry: Telemetry, service: string): Logger {
	const write =
		(level: LogLevel) =>
		(message: string, fields: Readonly<Record<string, unknown>> = {}): void =>
			telemetry.log(level, message, { service, ...fields });
	return {
		debug: write('debug'),
		info: write('info'),
		warn: write('warn'),
		error: write('error'),
	};
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', `The service is invalid: ${reason}.`);
}
