import type { Operation, Parameter } from '../../document/api.ts';
import { type Json, type JsonObject, objectOf, parsed } from '../../document/json.ts';
import { flatten, typesOf } from '../../document/schema.ts';

/** The values entered for an operation. */
export interface Inputs {
	/** By `keyOf`; an empty string counts as absent. */
	readonly values: Readonly<Record<string, string>>;
	readonly body: string;
}

/** A request that can be sent. */
export interface PreparedRequest {
	readonly method: string;
	/** Includes the query: `/v1/orders?limit=2`. */
	readonly path: string;
	readonly headers: Readonly<Record<string, string>>;
	readonly body: string | undefined;
	/** Whether the browser sends its cookies, and keeps those of the response. */
	readonly usesCookie?: true;
}

export const keyOf = ({ place, name }: Parameter): string => `${place}:${name}`;

/** Returns the validation errors that prevent sending, by `keyOf` or `body`. */
export function problemsOf(
	{ parameters, body }: Operation,
	inputs: Inputs,
): ReadonlyMap<string, string> {
	const problems = new Map<string, string>();
	for (const parameter of parameters) {
		const key = keyOf(parameter);
		const value = inputs.values[key] ?? '';
		if (parameter.isRequired && value.trim() === '') problems.set(key, 'This is required.');
		else if (parameter.place === 'path' && isDots(value)) {
			problems.set(key, 'A path cannot contain this value.');
		}
		// A line break would end the header; browsers reject it without an explanation. That of a list becomes a comma.
		const sent = objectOf(parameter.schema).type === 'array' ? value.replaceAll('\n', ',') : value;
		if (parameter.place === 'header' && /[^\t -~\u0080-\u00ff]/.test(sent)) {
			problems.set(key, 'A header cannot contain these characters.');
		}
	}
	if (body === undefined) return problems;
	if (inputs.body.trim() === '') {
		if (body.isRequired) problems.set('body', 'A body is required.');
	} else {
		const problem = jsonProblem(inputs.body);
		if (problem !== undefined) problems.set('body', problem);
	}
	return problems;
}

/** Whether a URL would resolve the segment, so that another operation would be called. */
const isDots = (value: string): boolean => /^\.\.?$/.test(value);

/** Describes the syntax error in a JSON text, with its position. */
function jsonProblem(text: string): string | undefined {
	try {
		JSON.parse(text);
		return undefined;
	} catch (error) {
		const { message } = error as Error;
		const place = /position (\d+)/.exec(message);
		if (place === null || message.includes('line')) return `This is not valid JSON: ${message}.`;
		const before = text.slice(0, Number(place[1])).split('\n');
		const column = (before.at(-1)?.length ?? 0) + 1;
		return `This is not valid JSON: ${message} (line ${before.length}, column ${column}).`;
	}
}

export function requestOf(
	{ method, path, parameters, body, usesCookie }: Operation,
	inputs: Inputs,
	document: JsonObject,
): PreparedRequest {
	const headers: Record<string, string> = {};
	const query: string[] = [];
	let filled = path;
	for (const parameter of parameters) {
		const { name, place } = parameter;
		const value = inputs.values[keyOf(parameter)] ?? '';
		if (place === 'path') {
			filled = filled.replaceAll(
				`{${name}}`,
				value === '' || isDots(value) ? `{${name}}` : encodeURIComponent(value),
			);
		} else if (value !== '' && place === 'query') {
			for (const one of severalOf(parameter, value, document)) {
				query.push(`${encodeURIComponent(name)}=${encodeURIComponent(one)}`);
			}
		} else if (value !== '')
			headers[name.toLowerCase()] = severalOf(parameter, value, document).join(', ');
	}
	const sent = body === undefined || inputs.body.trim() === '' ? undefined : inputs.body;
	if (sent !== undefined) headers['content-type'] = 'application/json';
	const search = query.length === 0 ? '' : `?${query.join('&')}`;
	return {
		method,
		path: `${filled}${search}`,
		headers,
		body: sent,
		...(usesCookie && { usesCookie }),
	};
}

/** Whether a parameter accepts several values. The form has one line for each. */
export function isList({ schema }: Parameter, document: JsonObject): boolean {
	return typesOf(flatten(schema, document)).includes('array');
}

function severalOf(parameter: Parameter, value: string, document: JsonObject): string[] {
	if (!isList(parameter, document)) return [value];
	return value.split('\n').filter((line) => line !== '');
}

/** Returns the whole input of an operation as one object, as `flotilla call` takes it. */
export function inputOf(
	{ parameters, body }: Operation,
	inputs: Inputs,
	document: JsonObject,
): JsonObject {
	const fields: Record<string, Json> = {};
	for (const parameter of parameters) {
		const value = inputs.values[keyOf(parameter)] ?? '';
		const { place, name, field = place === 'header' ? undefined : name } = parameter;
		if (field === undefined || name === 'If-Match' || value === '') continue;
		const schema = flatten(parameter.schema, document);
		const types = typesOf(schema);
		fields[field] = types.includes('array')
			? severalOf(parameter, value, document).map((item) =>
					typed(item, typesOf(flatten(schema.items ?? {}, document))),
				)
			: typed(value, types);
	}
	const json = parsed(inputs.body);
	if (body?.field === undefined) return { ...fields, ...objectOf(json) };
	return json === undefined ? fields : { ...fields, [body.field]: json };
}

function typed(text: string, types: readonly string[]): Json {
	if (types.includes('string') || types.length === 0) return text;
	if (types.includes('boolean') && /^(?:true|false)$/.test(text)) return text === 'true';
	const isNumber = types.includes('integer') || types.includes('number');
	return isNumber && text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : text;
}
