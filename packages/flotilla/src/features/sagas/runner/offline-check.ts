import type { Logger } from '../../../call/logger.ts';
import { currentContext, currentTenant, requireTenant } from '../../../context/current.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Host } from '../../../host/host.ts';
import type { Limits } from '../../../limits.ts';
import type { Service } from '../../../service/service.ts';
import { callingCommand } from '../../../work/calling-context.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import { type Attempts, handlePartsOf, orchestrate } from './handle.ts';
import { checkReplay, type ReplayVerdict } from './replay-check.ts';
import { sagaCommandsOf } from './step-calls.ts';

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** Builds a service that does not run. Returns a function that replays a `StoredSaga`, as JSON, against its code. */
export function checkerOf(
	service: Service,
	{
		host,
		limits,
		settings,
		cipher,
	}: {
		readonly cipher: ResultCipher;
		readonly host: Host;
		readonly limits: Limits;
		readonly settings: unknown;
	},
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
	const members = {
		saga,
		tx,
		settings,
		currentTenant,
		requireTenant,
		crypto: host.crypto,
		log: silent,
	};
	const environment = new Proxy(members, {
		get: (_, name) => (Object.hasOwn(members, name) ? Reflect.get(members, name) : inert),
	});
	const commands = sagaCommandsOf(service, service.implement(environment as never));
	return (journal) =>
		checkReplay(JSON.parse(journal), { host, limits, log: silent, commands, attempts, cipher });
}

/** Stands for any other member of an environment. A service may take it apart while it is built, but a handler cannot use it. */
const inert: object = new Proxy(() => {}, {
	get: (_, name) => (name === 'then' || typeof name === 'symbol' ? undefined : inert),
	apply: () => {
		if (currentContext() === undefined) return inert;
		throw new FlotillaError('FLOTILLA_CANCELLED', 'A replay check calls and reads nothing.');
	},
});
