import type { Tool } from '@modelcontextprotocol/server';
import type { Contract } from 'flotilla';
import { type JsonSchema, type Operation, resolveReference } from 'flotilla/internal';
import { deprecationInWords } from '../deprecation.ts';
import { fixedLimits } from '../limits.ts';
import { throwInvalidOptions } from '../rejections.ts';

/** An operation, and its description for clients. */
export interface OperationTool {
	readonly operation: Operation;
	readonly definition: Tool;
}

/**
 * Makes the tools of the chosen operations, by their names.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an operation is unknown or cannot be a tool.
 */
export function toolsOf(
	contracts: readonly Contract[],
	chosen: readonly string[],
): ReadonlyMap<string, OperationTool> {
	if (!Array.isArray(chosen) || chosen.length === 0)
		throwInvalidOptions("mcp.operations must list at least one operation, such as 'orders.place'");
	const all = contracts.flatMap(({ operations }) => [...operations.values()]);
	const tools = new Map<string, OperationTool>();
	for (const wanted of chosen) {
		const operation = operationNamed(wanted, all);
		// The APIs of several models allow no dot in the name of a tool.
		const name = `${operation.service}_${operation.name}`;
		const obstacle = obstacleOf(operation) ?? obstacleOfName(name, tools);
		if (obstacle !== undefined)
			throwInvalidOptions(`'${wanted}' in mcp.operations cannot be a tool: ${obstacle}`);
		tools.set(name, { operation, definition: definitionOf(name, operation) });
	}
	return tools;
}

function operationNamed(wanted: string, all: readonly Operation[]): Operation {
	const found = all.filter(
		({ service, name, address }) => wanted === `${service}.${name}` || wanted === address,
	);
	if (found.length > 1) {
		const addresses = found.map(({ address }) => `'${address}'`).join(' or ');
		throwInvalidOptions(`'${wanted}' in mcp.operations has several versions. Write ${addresses}`);
	}
	return (
		found[0] ??
		throwInvalidOptions(
			`'${wanted}' in mcp.operations does not exist. Name a service and its operation, as in 'orders.place'`,
		)
	);
}

function obstacleOf({ auth, streaming, files, secret, http }: Operation): string | undefined {
	if (auth === undefined) return 'it is internal, because it has no auth';
	if (streaming) return 'it streams its result, and a tool has one result';
	if (files !== undefined) return 'it has files, which only REST carries';
	if (secret.length > 0) return `a model would read its secret field '${secret[0]}'`;
	const headers = [...(http?.responseHeaderNames ?? [])];
	const cookie =
		http?.cookieField ?? headers.find(([, name]) => name.toLowerCase() === 'set-cookie')?.[0];
	if (cookie !== undefined) return `its field '${cookie}' is a cookie, which a model must not hold`;
	return undefined;
}

function obstacleOfName(
	name: string,
	tools: ReadonlyMap<string, OperationTool>,
): string | undefined {
	const other = tools.get(name)?.operation.address;
	if (other !== undefined) return `${other} already has its name '${name}'`;
	if (name.length <= fixedLimits.mcpToolNameLength) return undefined;
	return `its name '${name}' is longer than ${fixedLimits.mcpToolNameLength} characters`;
}

function definitionOf(name: string, operation: Operation): Tool {
	const { kind, idempotent, deprecated, input, output } = operation;
	const description = [
		operation.description,
		deprecated && `Deprecated. ${deprecationInWords(deprecated)}`,
	]
		.filter(Boolean)
		.join('\n\n');
	return {
		name,
		...(description !== '' && { description }),
		inputSchema: { ...withRoot(input?.json ?? { properties: {} }), type: 'object' },
		...(output !== undefined && { outputSchema: withoutStringChecks(withRoot(output.json)) }),
		annotations: { readOnlyHint: kind === 'query', idempotentHint: kind === 'query' || idempotent },
	};
}

/** A named schema is only a reference, but clients look for the type and the fields at the root. */
function withRoot(json: JsonSchema): JsonSchema {
	const { $ref, ...rest } = json;
	if (typeof $ref !== 'string') return json;
	return withRoot({ ...(resolveReference($ref, json) as JsonSchema), ...rest });
}

/**
 * Clients validate a result again, and would fail a command that has committed where their idea of a URL, a
 * regular expression or a character differs from that of the service.
 */
function withoutStringChecks(json: JsonSchema): JsonSchema {
	return JSON.parse(JSON.stringify(json), (_, node) => {
		if (![node?.type].flat().includes('string')) return node;
		const { format: _format, pattern: _pattern, minLength: _minLength, ...rest } = node;
		return rest;
	});
}
