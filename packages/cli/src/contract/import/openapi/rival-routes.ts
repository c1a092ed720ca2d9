import type { SchemaNode } from '../schemas/schema-node.ts';
import type { Route } from './document.ts';

/**
 * The values of a parameter of the path that would lead to another operation of the document, because a fixed segment wins
 * against a parameter: `all` for `/files/{id}` beside `/files/all`.
 */
export function valuesOfRivals(
	{ method, path }: Route,
	name: string,
	routes: readonly Route[],
): readonly SchemaNode[] {
	const own = path.split('/');
	const at = own.indexOf(`{${name}}`);
	return routes.flatMap((rival) => {
		const other = rival.method === method && at >= 0 ? rival.path.split('/') : [];
		if (other.length !== own.length) return [];
		const differing = [...own.keys()].filter(
			(index) => shapeOf(own[index]) !== shapeOf(other[index]),
		);
		const spelled = differing.filter((index) => shapeOf(own[index]) === '{}');
		const isMatched = differing.every(
			(index) => spelled.includes(index) || shapeOf(other[index]) === '{}',
		);
		if (!isMatched || differing[0] !== spelled[0] || spelled.at(-1) !== at) return [];
		// One of several values is wrong only together with the others. A read is not worth losing it.
		if (method === 'GET' && spelled.length > 1) return [];
		const parts = (other[at] ?? '').split(/\{[^}]+\}/);
		// Clients encode such text, which then spells no route.
		if (parts.some((part) => encodeURIComponent(part) !== part)) return [];
		const pattern = `^${parts.map((part) => part.replaceAll(/[.*()]/g, '\\$&')).join('.+')}$`;
		return parts.length === 1 ? { enum: parts } : { type: 'string', pattern };
	});
}

function shapeOf(segment = ''): string {
	return segment.replaceAll(/\{[^}]+\}/g, '{}');
}
