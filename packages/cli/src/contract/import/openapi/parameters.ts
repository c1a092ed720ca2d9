import { camelCase, Names } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import { hasRules } from '../schemas/keywords.ts';
import { chainOf, excluding, type SchemaNode, withChecks } from '../schemas/schema-node.ts';
import { jsonTypeIn, type Parameter, type Route, type Source } from './document.ts';
import { valuesOfRivals } from './rival-routes.ts';
import { separatedList, textKindOf } from './text-schema.ts';

/** A parameter as a field of the input. */
export interface BoundField extends Pick<Parameter, 'name' | 'in'> {
	readonly field: string;
	readonly isRequired: boolean;
	readonly schema: SchemaNode;
	readonly hasBrackets?: boolean;
}

/** The header by which a command is deduplicated, if it has one. */
export function idempotencyHeaderOf({ method, parameters }: Route): Parameter | undefined {
	return parameters.find(
		(one) => method !== 'GET' && one.in === 'header' && /^(?:x-)?idempotency-key$/i.test(one.name),
	);
}

/**
 * @param taken Names that no field may have.
 * @throws {Inexpressible} Even for an optional parameter: without its filter, an operation would do more than its caller has asked for.
 */
export function readParameters(
	route: Route,
	source: Source,
	taken: readonly string[],
): readonly BoundField[] {
	const names = new Names([...Object.getOwnPropertyNames(Object.prototype), ...taken]);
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
	return parameters
		.flatMap((parameter) => readParameter(parameter, route, source))
		.map((one) => ({
			...one,
			schema: source.schemas.variantOf(one.schema, 'parameter'),
			field: names.take(
				one.in !== 'header' && /^\w+$/.test(one.name) ? one.name : camelCase(one.name),
				camelCase(`${one.name} ${one.in}`),
			),
		}));
}

type Read = Omit<BoundField, 'field'>;

function readParameter(parameter: Parameter, route: Route, source: Source): readonly Read[] {
	const { name, in: place, description, style = place === 'query' ? 'form' : 'simple' } = parameter;
	const { schema = {}, content, explode = style === 'form' } = parameter;
	const { schemas, notes } = source;
	const notePlace = `${route.place}.${name}`;
	if (!['path', 'query', 'header'].includes(place))
		throw new Inexpressible(`a parameter is in a ${place}`);
	if (style === 'matrix' || style === 'label')
		throw new Inexpressible(`a parameter has the style ${style}`);
	const isRequired = parameter.required === true || place === 'path';
	const bound = (node: SchemaNode, hasBrackets = false): readonly Read[] => {
		const isText =
			place === 'path' && schemas.alternativesOf(node).some(({ type }) => type === 'string');
		const rivals = isText ? valuesOfRivals(route, name, source.routes) : [];
		if (rivals.length > 0)
			notes.add(notePlace, 'A value that would lead to another route is rejected');
		const checked = withChecks(
			node,
			rivals.length > 0 ? [excluding('another route', ...rivals)] : [],
		);
		return [
			{
				name,
				in: place,
				isRequired,
				hasBrackets,
				schema: { ...checked, ...(description && { description }) },
			},
		];
	};
	if (content !== undefined) {
		const type = jsonTypeIn(content);
		const node = schemas.read(content[type ?? Object.keys(content)[0] ?? '']?.schema, notePlace);
		if (type === undefined)
			return bound(textKindOf(node, schemas) === 'scalar' ? node : { type: 'string' });
		notes.add(notePlace, 'A parameter in JSON is a string, whose content is checked');
		return bound(
			withChecks({ type: 'string' }, [{ keyword: 'content', test: 'jsonText', schemas: [node] }]),
		);
	}
	const node = hasRules(schema) ? schemas.read(schema, notePlace) : { type: 'string' };
	if (isRequired && schemas.alternativesOf(node).every((one) => one.enum?.length === 0))
		throw new Inexpressible('a required parameter allows no value');
	const kind = textKindOf(node, schemas);
	const isDeep = place === 'query' && style === 'deepObject';
	if (isDeep && !name.includes('[')) return bound(node, true);
	const isExploded = place === 'query' && (explode || isDeep);
	if (kind === 'scalar' || (kind === 'list' && (isExploded || place === 'header')))
		return bound(node);
	if (kind === 'list') return bound(separatedList(node, style, notePlace, source));
	if (isExploded && !isDeep) return fieldsAsParameters(node, isRequired, source);
	throw new Inexpressible(`a parameter of the style ${style} is an object or a nested list`);
}

/** An object in the style `form` is a query parameter for each field. */
function fieldsAsParameters(
	node: SchemaNode,
	isRequired: boolean,
	{ schemas }: Source,
): readonly Read[] {
	const chain = chainOf(node, schemas.definitions);
	const [{ properties, required = [], additionalProperties } = {}, other] =
		schemas.alternativesOf(node);
	const fields = Object.entries(properties ?? {});
	const isPlain =
		fields.length > 0 &&
		other === undefined &&
		!additionalProperties &&
		(isRequired || required.length === 0) &&
		chain.every(({ requestChecks, unchecked }) => !requestChecks && !unchecked) &&
		fields.every(([, field]) => textKindOf(field, schemas));
	if (!isPlain)
		throw new Inexpressible(
			'a query parameter without brackets is an object with nested, arbitrary or dependent fields',
		);
	return fields.map(([name, schema]) => ({
		name,
		in: 'query',
		isRequired: required.includes(name),
		schema,
	}));
}
