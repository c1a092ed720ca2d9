import { type Contract, contract } from '../contract/contract.ts';
import { throwInvalidContract } from '../contract/invalid-contract.ts';
import type { Schema } from '../contract/schema.ts';

/**
 * Where the operations of an admin contract run.
 *
 * - `service`: once for each service and each of its shards, on one instance. For data in the database of a service.
 * - `process`: in every process. For state in memory.
 * - `app`: in one process.
 */
export type AdminScope = 'service' | 'process' | 'app';

/** An operation for operators. It runs in one or more places, so its result is always a list of items. */
export interface AdminOperation<Input = unknown, Item = unknown> {
	/** One sentence, which `flotilla admin` shows. */
	readonly description: string;
	/** An object schema. Unknown fields are rejected. */
	readonly input: Schema<Input>;
	/** The object schema of one item of the result. */
	readonly output: Schema<Item>;
	/** Whether the caller must select one service. Set it for a command that is unsafe to run in all of them. */
	readonly requiresService?: boolean;
	/** 1 to 3_600_000 ms. Default: 10_000. */
	readonly timeoutMs?: number;
}

/** The operations that a feature offers to operators. */
export interface AdminDefinition {
	readonly scope: AdminScope;
	/** Operations that change nothing. Their results are paged. */
	readonly queries?: Readonly<Record<string, AdminOperation>>;
	/** Operations that change state. They are never retried automatically. */
	readonly commands?: Readonly<Record<string, AdminOperation>>;
}

/** The result of `adminContract`. */
export interface AdminContract<Definition extends AdminDefinition = AdminDefinition>
	extends Pick<Contract, 'name' | 'operations'> {
	readonly '~flotilla': 'admin-contract';
	readonly definition: Definition;
}

/**
 * Defines the operator API of a feature. It is a `contract()` whose operations must have a description and both schemas,
 * and which the gateway and other services cannot call.
 *
 * @param name 1 to 40 of `a-z`, `0-9` and `-`, starting with a letter: the `notes` in `flotilla admin notes list`.
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 * @example
 * const NotesAdmin = adminContract('notes', {
 *   scope: 'service',
 *   queries: { list: { description: 'List the notes.', input: z.object({}), output: Note } },
 * });
 */
export function adminContract<const Definition extends AdminDefinition>(
	name: string,
	definition: Definition,
): AdminContract<Definition> {
	const { scope, queries = {}, commands = {}, ...unknown } = definition;
	if (!['service', 'process', 'app'].includes(scope)) {
		throwInvalidContract(
			`The scope of the admin contract '${name}' must be 'service', 'process' or 'app'.`,
		);
	}
	const plain = (operations: Readonly<Record<string, AdminOperation>>) =>
		Object.fromEntries(
			Object.entries(operations).map(([key, operation]) => [
				key,
				plainOperation(`${name}/${key}`, scope, operation),
			]),
		);
	const { operations } = contract(name, {
		...unknown,
		version: 1,
		queries: plain(queries),
		commands: plain(commands),
	});
	return { '~flotilla': 'admin-contract', name, operations, definition };
}

function plainOperation(
	name: string,
	scope: AdminScope,
	{ description, input, output, requiresService, timeoutMs, ...unknown }: AdminOperation,
): AdminOperation {
	if (!description || input?.['~standard'] === undefined || output?.['~standard'] === undefined) {
		throwInvalidContract(
			`The admin operation ${name} needs a description, an input schema and an output schema.`,
		);
	}
	const [key] = Object.keys(unknown);
	if (key !== undefined) throwInvalidContract(`The admin operation ${name} cannot have '${key}'.`);
	if (requiresService && scope !== 'service') {
		throwInvalidContract(
			`The admin operation ${name} can only require a service in the scope 'service'.`,
		);
	}
	return { description, input, output, ...(timeoutMs !== undefined && { timeoutMs }) };
}
