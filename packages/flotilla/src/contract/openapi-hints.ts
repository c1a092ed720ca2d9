// The member `x-flotilla` has the parts of a contract that OpenAPI does not show, so that an import gets the same contract.
import type { HttpOperation, Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';
import { definitionOf } from './definition-of.ts';
import { placeOf } from './http-places.ts';
import type { JsonSchema } from './schema.ts';
import type { Components } from './schema-components.ts';
import { knownFields } from './unknown-fields.ts';

/** The parts of an operation that the standard members show. */
interface Shown {
	readonly input: JsonSchema | undefined;
	readonly output: JsonSchema | undefined;
	readonly hasProblems: boolean;
}

export function contractHints({ name, version, definition: { http } }: Contract): object {
	return { name, version, ...(http && { http }) };
}

export function operationHints(
	contract: Contract,
	operation: Operation,
	components: Components,
	shown: Shown,
): object {
	const { service, name, input, output, errors, timeoutMs } = operation;
	const { http, secret } = definitionOf(contract, operation);
	const adopt = (json: JsonSchema, part: string) =>
		components.adopt(json, `${service}.${name}.${part}`);
	const isInputShown =
		input?.json === shown.input ||
		isSumOfFields(input?.json ?? {}, operation.http as HttpOperation);
	const hidden = shown.hasProblems ? [] : [...errors.values()];
	return {
		...(typeof http === 'object' && { http }),
		...(Number.isFinite(timeoutMs) && { timeoutMs }),
		...(secret && { secret }),
		...(input && !isInputShown && { input: adopt(input.json, 'input') }),
		...(output && output.json !== shown.output && { output: adopt(output.json, 'output') }),
		...(hidden.length > 0 && {
			errors: Object.fromEntries(
				hidden.map(({ code, status, data }) => [code, { status, data: adopt(data.json, code) }]),
			),
		}),
	};
}

/** Whether the parameters and then the fields of the body make the input, in its order. */
function isSumOfFields(json: JsonSchema, http: HttpOperation): boolean {
	const fields = knownFields(json);
	const at = (...places: string[]) =>
		[...fields.keys()].filter((field) => places.includes(placeOf(http, field)));
	const shown = [
		...http.pathFields.filter((field) => fields.get(field)?.required),
		...at('query', 'header'),
		...at('body'),
	];
	const isPlain = Object.keys(json).every((keyword) =>
		['type', 'properties', 'required', '$defs'].includes(keyword),
	);
	return isPlain && fields.size > 0 && shown.join() === [...fields.keys()].join();
}
