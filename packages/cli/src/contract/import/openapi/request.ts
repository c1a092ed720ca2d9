import type { HttpBinding } from 'flotilla';
import { Names } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import { chainOf, type SchemaNode } from '../schemas/schema-node.ts';
import { type Content, jsonTypeIn, type Route, resolved, type Source } from './document.ts';
import { type BoundField, readParameters } from './parameters.ts';
import { separatedList, textKindOf } from './text-schema.ts';

const FORM = 'application/x-www-form-urlencoded';
const MERGE_PATCH = 'application/merge-patch+json';

interface Body {
	readonly schema: SchemaNode;
	readonly isRequired: boolean;
	/** The schema without references, if its fields can stand beside parameters in one object. */
	readonly object: SchemaNode | undefined;
	readonly form: HttpBinding['form'];
	readonly mediaType?: HttpBinding['mediaType'];
	readonly brackets: readonly string[];
}

/** Unites the parameters and the body in one input. A body that cannot share an object with them becomes its field `body`. */
export function readRequest(
	route: Route,
	source: Source,
): { readonly input: SchemaNode | undefined; readonly binding: HttpBinding } {
	const given = readBody(route, source);
	if (given !== undefined && route.method === 'GET') throw new Inexpressible('GET has a body');
	const bodyNames = Object.keys(given?.object?.properties ?? {});
	// A form cannot be one field, so a parameter gives way.
	const fields = readParameters(route, source, given?.form === 'preferred' ? bodyNames : []);
	const hasClash = fields.some(({ field }) => bodyNames.includes(field));
	const body =
		given && hasClash ? { ...given, object: undefined, form: false, brackets: [] } : given;
	const brackets = [
		...fields.filter((one) => one.hasBrackets).map(({ field }) => field),
		...(body?.brackets ?? []),
	];
	const whole = body &&
		!body.object && {
			...body,
			field: new Names(fields.map(({ field }) => field)).take('body', 'requestBody'),
		};
	const named = (place: string) =>
		fields.filter((one) => one.in === place).map(({ field, name }) => [field, name] as const);
	const isQueryImplied = route.method === 'GET' || Boolean(whole);
	const query = named('query').filter(([field, name]) => field !== name || !isQueryImplied);
	const path = named('path').reduce(
		(text, [field, name]) => text.replace(`{${name}}`, `{${field}}`),
		route.path,
	);
	const binding: HttpBinding = {
		route: `${route.method} ${path}` as HttpBinding['route'],
		...(query.length > 0 && {
			query: query.every(([field, name]) => field === name)
				? query.map(([field]) => field)
				: Object.fromEntries(query),
		}),
		...(named('header').length > 0 && { headers: Object.fromEntries(named('header')) }),
		...(whole && { body: whole.field }),
		...(body?.form && { form: body.form }),
		...(brackets.length > 0 && { brackets }),
		...(body?.mediaType && { mediaType: body.mediaType }),
	};
	const own = whole ? [...fields, whole] : fields;
	return {
		input:
			own.length === 0 && body?.form !== 'preferred' ? body?.schema : objectOf(own, body?.object),
		binding,
	};
}

/** An object with these fields before those of `body`. */
export function objectOf(
	fields: readonly Omit<BoundField, 'name' | 'in'>[],
	body: SchemaNode = {},
): SchemaNode {
	const { properties, required = [], additionalProperties, checks = [] } = body;
	const without = fields.map(({ field }) => field);
	return {
		type: 'object',
		properties: {
			...Object.fromEntries(fields.map(({ field, schema }) => [field, schema])),
			...properties,
		},
		required: [
			...fields.filter(({ isRequired }) => isRequired).map(({ field }) => field),
			...required,
		],
		...(additionalProperties === false && { additionalProperties }),
		...(checks.length > 0 && {
			checks: checks.map((one) => (without.length > 0 ? { ...one, without } : one)),
		}),
	};
}

function readBody({ requestBody, place, method }: Route, source: Source): Body | undefined {
	const { document, schemas, notes } = source;
	const { content = {}, required } = resolved(document, requestBody) ?? {};
	const types = Object.keys(content);
	if (types.length === 0) return undefined;
	const type = mediaTypeIn(content, method) ?? types.find((one) => one === FORM);
	if (type === undefined) throw new Inexpressible(`the request is ${types.join(' or ')}`);
	const read = schemas.read(content[type]?.schema, `${place}.body`);
	const schema = schemas.variantOf(read, method === 'PATCH' ? 'patch' : 'request');
	const [only, other] = schemas.alternativesOf(schema);
	const isClosed =
		only?.properties !== undefined && other === undefined && !only.additionalProperties;
	const isEmpty = isClosed ? Object.keys(only.properties ?? {}).length === 0 : false;
	if (isEmpty && (type === FORM || method === 'GET')) return undefined;
	// Many documents forget `required`, so only an explicit `false` allows a request without its required fields.
	const isRequired = required ?? Boolean(only?.required?.length);
	const checks = chainOf(schema, schemas.definitions).flatMap((one) => one.checks ?? []);
	const fits = isClosed && (isRequired || type === FORM || !only.required?.length);
	const object = fits ? { ...only, checks } : undefined;
	if (type === FORM) {
		if (object === undefined)
			throw new Inexpressible(
				'the request is a form with arbitrary fields, or one of several forms',
			);
		return { schema, isRequired, form: 'preferred', ...formOf(object, content, place, source) };
	}
	const isFlat = Object.values(object?.properties ?? { any: {} }).every((one) =>
		textKindOf(one, schemas),
	);
	const form = isFlat && types.includes(FORM) && content[FORM]?.encoding === undefined;
	const [mediaType] = /^application\/[\w.-]+\+json/.exec(type) ?? [];
	for (const one of types) {
		if (one !== type && !(form && one === FORM))
			notes.add(place, `Requests are not sent as ${one}`);
	}
	return {
		schema,
		isRequired,
		object,
		form,
		brackets: [],
		mediaType: mediaType as Body['mediaType'],
	};
}

/** Where a PATCH has one schema for several formats, as in Kubernetes, an object can only be a merge patch. */
function mediaTypeIn(content: Content, method: string): string | undefined {
	const type = jsonTypeIn(content);
	const isMerge =
		method === 'PATCH' && MERGE_PATCH in content && !type?.startsWith('application/json;');
	return isMerge && type !== 'application/json' ? MERGE_PATCH : type;
}

/** The fields of a form as its `encoding` says. */
function formOf(
	object: SchemaNode,
	content: Content,
	place: string,
	source: Source,
): Pick<Body, 'object' | 'brackets'> {
	const { schemas, notes } = source;
	const brackets: string[] = [];
	const fields = Object.entries(object.properties ?? {}).map(([name, field]) => {
		const { style, explode = (style ?? 'form') === 'form' } = content[FORM]?.encoding?.[name] ?? {};
		const kind = textKindOf(field, schemas);
		if (style === 'deepObject' || kind === undefined) {
			if (style !== 'deepObject')
				notes.add(
					`${place}.${name}`,
					'A nested field of a form has brackets, although its `encoding` does not say so',
				);
			brackets.push(name);
		} else if (kind === 'list' && !explode) {
			return [
				name,
				schemas.variantOf(
					separatedList(field, style ?? 'form', `${place}.${name}`, source),
					'parameter',
				),
			];
		}
		return [name, field];
	});
	return { object: { ...object, properties: Object.fromEntries(fields) }, brackets };
}
