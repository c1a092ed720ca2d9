import { keyOf, type SchemaNode } from '../schemas/schema-node.ts';
import { checksSource } from './check-source.ts';
import { docComment, keySource, listSource, literal } from './layout.ts';
import {
	boundsSource,
	constantsSource,
	integerSource,
	metaSource,
	protoTypeSources,
	stringSource,
} from './scalar-source.ts';

/** Returns the expression for the definition with a key. */
export type Refer = (key: string) => string;

/** A schema as an expression of zod. */
export function zodSource(node: SchemaNode, refer: Refer): string {
	const { 'x-protobuf-message': message, 'x-protobuf-enum': values } = node;
	if (message !== undefined)
		return `proto.message(${literal(message)}, ${shapeSource(node, refer)})`;
	if (values !== undefined)
		return `proto.enumeration(${literal(values.name)}, ${literal(values.values)})`;
	const extensions = Object.entries(node).filter(([keyword]) => /^x-(?!protobuf-)/.test(keyword));
	const plain = protoTypeSources.get(node['x-protobuf-type']) ?? plainSource(node, refer);
	return (
		plain +
		checksSource(node, (one) => zodSource(one, refer)) +
		defaultSource(node) +
		metaSource({ id: node.id, ...Object.fromEntries(extensions) })
	);
}

/** Only `prefault` fills in the defaults within an object. */
function defaultSource(node: SchemaNode): string {
	if (node.default === undefined) return '';
	const text = literal(node.default);
	const isFinal =
		typeof node.default !== 'object' ||
		!text.includes('{') ||
		(text === '{}' && node.propertyNames !== undefined);
	return `.${isFinal ? 'default' : 'prefault'}(${text})`;
}

function plainSource(node: SchemaNode, refer: Refer): string {
	const key = keyOf(node);
	if (key !== undefined) return refer(key);
	if (node.enum !== undefined) return constantsSource(node.enum);
	if (node.isExclusive)
		return `z.xor(${listSource(
			'[]',
			(node.anyOf ?? []).map((one) => zodSource(one, refer)),
		)})`;
	if (node.anyOf !== undefined) return unionSource(node.anyOf, refer);
	switch (node.type) {
		case 'string':
			return stringSource(node);
		case 'integer':
			return integerSource(node);
		case 'number':
		case 'boolean':
		case 'null':
			return `z.${node.type}()${boundsSource(node)}`;
		case 'array':
			return arraySource(node, refer);
		case 'object':
			return node.properties === undefined ? recordSource(node, refer) : objectSource(node, refer);
		default:
			return (
				node.allOf
					?.map((part) => zodSource(part, refer))
					.reduce((left, right) => `${left}.and(${right})`) ?? 'z.unknown()'
			);
	}
}

function unionSource(branches: readonly SchemaNode[], refer: Refer): string {
	const others = branches.filter(({ type }) => type !== 'null').map((one) => zodSource(one, refer));
	const source =
		others.length > 1 ? `z.union(${listSource('[]', others)})` : (others[0] ?? 'z.never()');
	return others.length === branches.length || source.endsWith('.nullable()')
		? source
		: `${source}.nullable()`;
}

function arraySource(node: SchemaNode, refer: Refer): string {
	const { items, prefixItems } = node;
	if (prefixItems === undefined)
		return `z.array(${zodSource(items || {}, refer)})${boundsSource(node)}`;
	const hasRest = items && node.maxItems !== prefixItems.length;
	const first = prefixItems.map(
		(item, index) => zodSource(item, refer) + (index >= Number(node.minItems) ? '.optional()' : ''),
	);
	return `z.tuple(${listSource('[]', first)}${hasRest ? `, ${zodSource(items, refer)}` : ''})`;
}

function recordSource(node: SchemaNode, refer: Refer): string {
	const {
		propertyNames = { type: 'string' },
		additionalProperties,
		required = [],
		'x-protobuf-key': key,
	} = node;
	const values = zodSource(additionalProperties || {}, refer);
	if (key !== undefined) return `proto.map(${literal(key)}, ${values})`;
	const isPartial = propertyNames.type === undefined && required.length === 0;
	return `z.${isPartial ? 'partialRecord' : 'record'}(${zodSource(propertyNames, refer)}, ${values})`;
}

function objectSource(node: SchemaNode, refer: Refer): string {
	const shape = shapeSource(node, refer);
	const { additionalProperties: rest } = node;
	if (!rest) return `z.${rest === false ? 'strictObject' : 'object'}(${shape})`;
	const further = zodSource(rest, refer);
	return further === 'z.unknown()'
		? `z.looseObject(${shape})`
		: `z.object(${shape}).catchall(${further})`;
}

function shapeSource({ properties = {}, required = [] }: SchemaNode, refer: Refer): string {
	const fields = Object.entries(properties).map(([name, field]) => {
		const isRequired = required.includes(name);
		const schema = zodSource(isRequired ? { ...field, default: undefined } : field, refer);
		const whole = isRequired || field.default !== undefined ? schema : `${schema}.optional()`;
		return `${docComment(field)}${keySource(name)}: ${numbered(field, whole)}`;
	});
	return listSource('{}', fields);
}

function numbered({ 'x-protobuf-field': declared }: SchemaNode, schema: string): string {
	if (declared === undefined) return schema;
	const { number, ...options } = declared;
	return `proto.field(${literal(number)}, ${schema}${Object.keys(options).length > 0 ? `, ${literal(options)}` : ''})`;
}
