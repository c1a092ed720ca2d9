import { keyOf, type SchemaNode } from '../schemas/schema-node.ts';
import { keySource, listSource, literal } from './layout.ts';
import type { Refer } from './zod-source.ts';

export type Side = 'input' | 'output';

/** The type of the values of a schema. TypeScript cannot infer that of a schema that contains itself. */
export function typeSource(node: SchemaNode, side: Side, refer: Refer): string {
	const of = (inner: SchemaNode | false | undefined): string =>
		typeSource(inner || {}, side, refer);
	const key = keyOf(node);
	if (key !== undefined) return refer(key);
	const alternatives = node.enum?.map(literal) ?? node.anyOf?.map(of);
	if (alternatives !== undefined) return alternatives.join(' | ') || 'never';
	switch (node.type) {
		case 'integer':
			return 'number';
		case 'string':
		case 'number':
		case 'boolean':
		case 'null':
			return node.type;
		case 'array':
			return node.prefixItems === undefined ? `${grouped(of(node.items))}[]` : 'unknown[]';
		case 'object':
			return node.properties === undefined
				? `{ [key: string]: ${of(node.additionalProperties)} }`
				: objectType(node, side, of);
		default:
			return node.allOf?.map(of).map(grouped).join(' & ') ?? 'unknown';
	}
}

function objectType(
	{ properties = {}, required = [], additionalProperties }: SchemaNode,
	side: Side,
	of: (node: SchemaNode) => string,
): string {
	const fields = Object.entries(properties).map(([name, field]) => {
		const isPresent = required.includes(name) || (side === 'output' && field.default !== undefined);
		return isPresent
			? `${keySource(name)}: ${of(field)}`
			: `${keySource(name)}?: ${of(field)} | undefined`;
	});
	return listSource(
		'{}',
		additionalProperties ? [...fields, '[key: string]: unknown'] : fields,
		';',
	);
}

function grouped(type: string): string {
	return /[|&]/.test(type) ? `(${type})` : type;
}
