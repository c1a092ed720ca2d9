import type { SchemaNode } from '../schemas/schema-node.ts';
import type { SchemaReader } from '../schemas/schema-reader.ts';

/** Whether a URL, a header or a form can carry the values of a schema, as one string or as several. */
export function textKindOf(node: SchemaNode, schemas: SchemaReader): 'scalar' | 'list' | undefined {
	const isScalar = (one: SchemaNode): boolean =>
		one.enum !== undefined || !['object', 'array', undefined].includes(one.type);
	const isList = ({ items }: SchemaNode): boolean =>
		!!items && schemas.alternativesOf(items).every(isScalar);
	const alternatives = schemas.alternativesOf(node);
	if (alternatives.every(isScalar)) return 'scalar';
	return alternatives.every((one) => isScalar(one) || isList(one)) ? 'list' : undefined;
}
