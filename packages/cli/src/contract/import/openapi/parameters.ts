import { camelCase, Names } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import { hasRules } from '../schemas/keywords.ts';
import type { SchemaNode } from '../schemas/schema-node.ts';
import type { Parameter, Route, Source } from './document.ts';
import { textKindOf } from './text-schema.ts';

/** A parameter as a field of the input. */
export interface BoundField extends Pick<Parameter, 'name' | 'in'> {
	readonly field: string;
	readonly isRequired: boolean;
	readonly schema: SchemaNode;
}

/** The header by which a command is deduplicated, if it has one. */
export function idempotencyHeaderOf({ method, parameters }: Route): Parameter | undefined {
	return parameters.find(
		(one) => method !== 'GET' && one.in === 'header' && /^(?:x-)?idempotency-key$/i.test(one.name),
	);
}

export function readParameters(route: Route, source: Source): readonly BoundField[] {
	const names = new Names(Object.getOwnPropertyNames(Object.prototype));
	// OpenAPI itself says that these headers are ignored.
	const isIgnored = (one: Parameter): boolean =>
		one.in === 'header' && /^(?:accept|content-type|authorization)$/i.test(one.name);
	for (const { name } of route.parameters.filter(isIgnored)) {
		source.notes.add(
			route.place,
			`The header ${name} is no field of the input. Use \`auth\`, or \`headers\` of externalApi`,
		);
	}
	const parameters = route.parameters.filter(
		(one) => !isIgnored(one) && one !== idempotencyHeaderOf(route),
	);
	return parameters.flatMap((parameter) => {
		const { name, description } = parameter;
		const place = `${route.place}.${name}`;
		const isRequired = parameter.required === true || parameter.in === 'path';
		const read = (): BoundField => ({
			name,
			in: parameter.in,
			isRequired,
			schema: { ...readSchema(parameter, place, source), ...(description && { description }) },
			field: names.take(
				parameter.in !== 'header' && /^\w+$/.test(name) ? name : camelCase(name),
				camelCase(`${name} ${parameter.in}`),
			),
		});
		return isRequired ? read() : source.notes.unlessInexpressible(place, read);
	});
}

function readSchema(parameter: Parameter, place: string, { schemas, notes }: Source): SchemaNode {
	const { schema = {}, content, style = 'form', explode = style === 'form' } = parameter;
	if (!['path', 'query', 'header'].includes(parameter.in))
		throw new Inexpressible(`a parameter cannot be in a ${parameter.in}`);
	if (content === undefined && !hasRules(schema)) return { type: 'string' };
	const node = schemas.read(schema, place);
	const kind = textKindOf(node, schemas);
	const isExploded = parameter.in === 'query' && (explode || style === 'deepObject');
	if (content === undefined && kind === undefined && isExploded)
		throw new Inexpressible('a query parameter cannot be an object');
	if (kind === 'list' && style === 'deepObject')
		notes.add(place, 'A list is sent and accepted as `name=a&name=b`, without brackets');
	const isPlain =
		kind === 'scalar' || (kind === 'list' && (isExploded || parameter.in === 'header'));
	if (isPlain && style !== 'matrix' && style !== 'label') return node;
	notes.add(
		place,
		'A parameter with its own serialisation, such as a list with commas, is a string',
	);
	return { type: 'string' };
}
