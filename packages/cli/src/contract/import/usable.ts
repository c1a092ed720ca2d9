import {
	type CommandDefinition,
	contract,
	errorTable,
	isFlotillaError,
	type Schema,
	stream,
} from 'flotilla';
import { checkHttp } from 'flotilla/internal';
import type { ImportedContract, ImportedOperation } from './imported-api.ts';
import { Inexpressible, type Notes } from './notes.ts';
import type { Definitions, SchemaNode } from './schemas/schema-node.ts';

/** Leaves out the operations that `contract()` or a gateway would reject, so that the written module loads. */
export function usablePart(
	imported: ImportedContract,
	definitions: Definitions,
	notes: Notes,
): ImportedContract {
	const routes = new Set<string>();
	const $defs = Object.fromEntries(definitions);
	const operations = imported.operations.flatMap((given) =>
		notes.unlessInexpressible(given.name, () => {
			const route = checkedRoute(imported, withoutWait(given), $defs);
			if (route !== undefined && routes.has(route))
				throw new Inexpressible('an earlier operation has the same route');
			if (route !== undefined) routes.add(route);
			const { http } = given.settings;
			const watch = typeof http === 'object' ? http.awaitOutcome?.watch : undefined;
			if (watch === undefined || imported.operations.some(({ name }) => name === watch))
				return given;
			notes.add(given.name, '`awaitOutcome` is left out, because its query is not imported');
			return withoutWait(given);
		}),
	);
	return { ...imported, operations };
}

function withoutWait(operation: ImportedOperation): ImportedOperation {
	const { settings } = operation;
	if (typeof settings.http !== 'object') return operation;
	const { awaitOutcome: _, ...http } = settings.http;
	return { ...operation, settings: { ...settings, http } };
}

/** Compiles an operation alone. Returns its route without the names of fields. */
function checkedRoute(
	imported: ImportedContract,
	operation: ImportedOperation,
	$defs: object,
): string | undefined {
	const { name, kind, isStreaming, settings } = operation;
	if (settings.http === undefined) return undefined;
	const [input, output] = [operation.input, operation.output].map(
		(one) => one && schemaOf(one, $defs),
	);
	const given = Object.entries({
		...settings,
		input,
		output: output && isStreaming ? stream(output) : output,
	});
	const members = {
		[name]: Object.fromEntries(
			given.filter(([, value]) => value !== undefined),
		) as CommandDefinition,
	};
	try {
		const [compiled] = contract(imported.name, {
			...imported.settings,
			[kind === 'query' ? 'queries' : 'commands']: members,
		}).operations.values();
		if (compiled?.http === undefined) return undefined;
		checkHttp(compiled, compiled.http);
		return `${compiled.http.method} ${compiled.http.path.replaceAll(/\{\w+\}/g, '{}')}`;
	} catch (error) {
		if (!isFlotillaError(error, 'FLOTILLA_CONTRACT_INVALID')) throw error;
		throw new Inexpressible(
			error.message
				.replace(/^\w+: (?:\S+ is invalid: )?/, '')
				.replace(`. ${errorTable[error.code].remedy}`, ''),
		);
	}
}

/** A Standard Schema that only describes itself. */
function schemaOf(node: SchemaNode, $defs: object): Schema {
	// References find inherited definitions, but `JSON.stringify` does not write the whole graph for each operation.
	const json = { ...node, $defs: Object.create($defs) };
	const standard = {
		version: 1,
		vendor: 'flotilla',
		validate: (value: unknown) => ({ value }),
		jsonSchema: { input: () => json, output: () => json },
	} as const;
	return { '~standard': standard };
}
