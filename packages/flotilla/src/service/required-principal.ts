import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Call } from './environment.ts';
import type { AnyHandler } from './service.ts';

/**
 * Makes `call.principal` true to its type where `auth` names a scope. The gateway requires a principal there, but a
 * schedule or another service may call without one. Such a call fails only if the handler reads it.
 */
export function withRequiredPrincipal(
	{ address, auth = 'public' }: Operation,
	handler: AnyHandler,
): AnyHandler {
	if (auth === 'public') return handler;
	const anonymous: ProxyHandler<Call> = {
		get(call, name) {
			if (name !== 'principal') return Reflect.get(call, name);
			const message = `${address} needs a principal, but was called without one. Call it on behalf of a user, or add an operation without \`auth\` for services.`;
			throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
		},
	};
	return (input, call: Call) =>
		handler(input, (call.principal === undefined ? new Proxy(call, anonymous) : call) as never);
}
