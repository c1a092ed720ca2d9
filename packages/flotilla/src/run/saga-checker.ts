import type { Logger } from '../call/logger.ts';
import { currentContext, currentTenant } from '../context/current.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { type Attempts, handlePartsOf, orchestrate } from '../features/sagas/handle.ts';
import { checkReplay, type ReplayVerdict } from '../features/sagas/replay-check.ts';
import { sagaCommandsOf } from '../features/sagas/saga-calls.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import { nodeHost } from '../node/node-host.ts';
import type { App } from '../service/app.ts';
import type { Service } from '../service/service.ts';
import { callingCommand } from '../work/calling-context.ts';
import { resolveLimits } from './resolve-limits.ts';
import type { RunOptions } from './run-options.ts';
import { readSettings } from './service-settings.ts';

/** Replays one result of the query `journals` of `SagasAdmin`. */
export type SagaChecker = (saga: {
	readonly service: string;
	readonly journal: string;
}) => Promise<ReplayVerdict>;

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Returns a function that says whether the code of an app can continue a saga of a live one. The app does not start: it opens
 * no database, no step runs, and its handlers can neither call nor read.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a limit is invalid. The checker throws it for the settings of a service.
 */
export function sagaChecker(
	app: App,
	options: Pick<RunOptions, 'settings' | 'limits'> = {},
): SagaChecker {
	const host = nodeHost();
	const limits = resolveLimits(options.limits);
	const checkers = new Map<string, Promise<(journal: string) => Promise<ReplayVerdict>>>();
	const open = async (service: Service) => {
		const settings = await readSettings(app, [service], options.settings, host);
		return checkerOf(service, { host, limits, settings: settings.get(service.contract.name) });
	};
	return async ({ service: name, journal }) => {
		const service = app.services.find(({ contract }) => contract.name === name);
		if (service === undefined)
			return { verdict: 'unchecked', problem: `the app has no service '${name}'` };
		const checker = checkers.get(name) ?? open(service);
		checkers.set(name, checker);
		return (await checker)(journal);
	};
}

function checkerOf(
	service: Service,
	{
		host,
		limits,
		settings,
	}: { readonly host: Host; readonly limits: Limits; readonly settings: unknown },
): (journal: string) => Promise<ReplayVerdict> {
	const { contract } = service;
	const attempts: Attempts = new WeakMap();
	const handleParts = handlePartsOf(service, limits);
	const saga = async (work: (s: unknown) => unknown): Promise<unknown> => {
		const call = callingCommand(contract.name);
		const current = attempts.get(call);
		return current && orchestrate(call, current, work, handleParts);
	};
	const tx = async (): Promise<never> => {
		throw new FlotillaError('FLOTILLA_TX_SECOND', 'The handler of a saga has called `tx`.');
	};
	const members = { saga, tx, settings, currentTenant, crypto: host.crypto, log: silent };
	const environment = new Proxy(members, {
		get: (_, name) => (Object.hasOwn(members, name) ? Reflect.get(members, name) : inert),
	});
	const commands = sagaCommandsOf(contract, service.implement(environment as never));
	return (journal) =>
		checkReplay(JSON.parse(journal), { host, limits, log: silent, commands, attempts });
}

/** Stands for any other member of an environment. A service may take it apart while it is built, but a handler cannot use it. */
const inert: object = new Proxy(() => {}, {
	get: (_, name) => (name === 'then' || typeof name === 'symbol' ? undefined : inert),
	apply: () => {
		if (currentContext() === undefined) return inert;
		throw new FlotillaError('FLOTILLA_CANCELLED', 'A replay check calls and reads nothing.');
	},
});
