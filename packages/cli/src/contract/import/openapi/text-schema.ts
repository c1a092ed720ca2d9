import { type SchemaNode, withChecks } from '../schemas/schema-node.ts';
import type { SchemaReader } from '../schemas/schema-reader.ts';
import type { Source } from './document.ts';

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

/** A list that travels as one text, such as `a,b`. The field is that text, and its items are checked. */
export function separatedList(
	list: SchemaNode,
	style: string,
	place: string,
	{ notes }: Source,
): SchemaNode {
	const separator = { spaceDelimited: ' ', pipeDelimited: '|' }[style] ?? ',';
	notes.add(place, 'A list with commas or other separators is a string, whose items are checked');
	return withChecks({ type: 'string' }, [
		{ keyword: 'items', test: 'separated', data: [separator], schemas: [list] },
	]);
}
