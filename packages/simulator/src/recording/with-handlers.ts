import type { Service } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { mapped } from '../kernel/collections.ts';

export type Handler = (input: unknown, call: never) => unknown;

/** Returns a service whose queries and commands are wrapped. Invalid members stay, for the platform to reject. */
export function withHandlers(
	service: Service,
	wrap: (operation: Operation, handler: Handler) => Handler,
): Service {
	const wrapped = (handlers: Readonly<Record<string, unknown>>) =>
		mapped(handlers, (name, handler) => {
			const operation = service.contract.operations.get(name);
			const isValid = operation !== undefined && typeof handler === 'function';
			return (isValid ? wrap(operation, handler as Handler) : handler) as Handler;
		});
	return {
		...service,
		implement: (environment) => {
			const implementation = service.implement(environment);
			const { queries, commands } = implementation;
			return {
				...implementation,
				...(queries && { queries: wrapped(queries) }),
				...(commands && { commands: wrapped(commands) }),
			};
		},
	};
}
