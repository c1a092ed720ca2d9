import { type CommandDefinition, type Contract, contract } from 'flotilla';
import { checkHttp } from 'flotilla/internal';

/** Returns a contract as its server implements it. Exports list only operations with `auth`. The gateway never sees it. */
export function servedContract({ name, definition }: Contract, protocol: string): Contract {
	const served = (operations: object = {}, defaults: CommandDefinition = {}) =>
		Object.fromEntries(
			Object.entries<CommandDefinition>({ ...operations }).map(([operation, given]) => {
				const { http, auth = 'public' } = given;
				const needsRoute = protocol === 'http' && http === undefined;
				const route = needsRoute && { http: `POST /${name}/${operation}` };
				return [operation, { ...defaults, ...given, ...route, auth }];
			}),
		);
	const result = contract(name, {
		...definition,
		queries: served(definition.queries),
		commands: served(definition.commands, { deduplicatedBy: { header: 'Idempotency-Key' } }),
	} as never);
	for (const operation of result.operations.values()) {
		if (operation.http !== undefined) checkHttp(operation, operation.http);
	}
	return result;
}
