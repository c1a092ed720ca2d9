import { CallContext, usingPlatform } from '../call/call-context.ts';
import type { Context } from '../context/context.ts';
import { currentContext } from '../context/current.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { UnitOfWork } from './unit-of-work.ts';

/** The context of the call that uses a member of the environment, such as `read`. */
export function callingContext(service: string, member: string): Context {
	const context = usingPlatform(currentContext());
	if (context !== undefined) return context;
	const message = `'${member}' of '${service}' was used outside of a call.`;
	throw new FlotillaError('FLOTILLA_TX_OUTSIDE_COMMAND', message);
}

/** The command of this service that opens a transaction. */
export function callingCommand(service: string): CallContext {
	const context = callingContext(service, 'tx');
	if (context.inTransaction) {
		const message = `The service '${service}' opened a transaction inside a transaction.`;
		throw new FlotillaError('FLOTILLA_TX_NESTED', message);
	}
	if (context instanceof CallContext && context.service === service) return context;
	const message = `'tx' of '${service}' was used outside of its calls.`;
	throw new FlotillaError('FLOTILLA_TX_OUTSIDE_COMMAND', message);
}

/** The transactions of a service. Throws if it has no database. */
export function requireDatabase(unit: UnitOfWork | undefined, service: string): UnitOfWork {
	if (unit !== undefined) return unit;
	const message = `The service '${service}' has no database: add \`migrations\` to its options.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
