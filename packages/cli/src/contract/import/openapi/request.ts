import type { HttpBinding } from 'flotilla';
import { Names } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import type { SchemaNode } from '../schemas/schema-node.ts';
import { jsonTypeIn, type Route, resolved, type Source } from './document.ts';
import { type BoundField, readParameters } from './parameters.ts';
import { textKindOf } from './text-schema.ts';

const FORM = 'application/x-www-form-urlencoded';

interface Body {
	readonly schema: SchemaNode;
	readonly isRequired: boolean;
	/** The schema without references, if its fields can stand beside the parameters in one object. */
	readonly object: SchemaNode | undefined;
	readonly form: HttpBinding['form'];
}

/** Unites the parameters and the body in one input. A body that cannot share an object with them becomes its field `body`. */
export function readRequest(
	route: Route,
	source: Source,
): { readonly input: SchemaNode | undefined; readonly binding: HttpBinding } {
	const fields = readParameters(route, source);
	const body = readBody(route, fields, source);
	if (body !== undefined && route.method === 'GET') throw new Inexpressible('GET has a body');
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
	};
	const own = whole ? [...fields, whole] : fields;
	return { input: own.length === 0 ? body?.schema : objectOf(own, body?.object), binding };
}

/** An object with these fields before those of `body`. */
export function objectOf(
	fields: readonly Omit<BoundField, 'name' | 'in'>[],
	body: SchemaNode = {},
): SchemaNode {
	const { properties, required = [], additionalProperties } = body;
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
	};
}

function readBody(
	{ requestBody, place }: Route,
	fields: readonly BoundField[],
	{ document, schemas, notes }: Source,
): Body | undefined {
	const { content = {}, required } = resolved(document, requestBody) ?? {};
	const types = Object.keys(content);
	if (types.length === 0) return undefined;
	const type = jsonTypeIn(content) ?? types.find((one) => one === FORM);
	if (type === undefined) throw new Inexpressible(`the request is ${types.join(' or ')}`);
	const schema = schemas.read(content[type]?.schema, `${place}.body`);
	const [only, other] = schemas.alternativesOf(schema);
	// Many documents forget `required`, so only an explicit `false` allows a request without its required fields.
	const isRequired = required ?? Boolean(only?.required?.length);
	const isClosed =
		only?.properties !== undefined && other === undefined && !only.additionalProperties;
	const fits =
		isClosed &&
		(isRequired || !only.required?.length) &&
		!fields.some(({ field }) => only.properties?.[field]);
	const isFlat =
		fits && Object.values(only.properties ?? {}).every((one) => textKindOf(one, schemas));
	if (type === FORM && !isFlat)
		throw new Inexpressible('the request is a form with nested or arbitrary fields');
	const form = type === FORM ? 'preferred' : isFlat && types.includes(FORM);
	for (const [name, encoding] of Object.entries((form && content[FORM]?.encoding) || {})) {
		const { style = 'form', explode } = encoding ?? {};
		if (style !== 'form' || explode === false)
			notes.add(
				`${place}.${name}`,
				'The `encoding` of a form is ignored, so a list is `name=a&name=b`',
			);
	}
	for (const one of types) {
		if (!/^application\/json\s*(?:;|$)|^\*\/\*$/.test(one) && !(form && one === FORM))
			notes.add(place, `Requests are not sent or accepted as ${one}`);
	}
	return { schema, isRequired, object: fits ? only : undefined, form };
}
