import { malformed } from '../refusals.ts';
import { isObject, shortened } from '../strict-json.ts';
import { absentValue, type FieldType, type MessageType } from './message-type.ts';

/**
 * Turns the JSON of a message, as libraries for Protocol Buffers write it, into the object that it stands for: integers may
 * be text, and empty lists absent.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: it has a field that the type lacks.
 */
export function messageOfJson(type: MessageType, json: unknown): unknown {
	if (!isObject(json)) return json;
	const fields = [...type.fields.values()];
	const unknown = Object.keys(json).find((key) => !fields.some(({ name }) => name === key));
	if (unknown !== undefined) {
		malformed(`The message cannot be read: ${type.name} has no field '${shortened(unknown)}'.`);
	}
	const value: Record<string, unknown> = {};
	for (const field of fields) {
		const { name, type, shape } = field;
		const given = Object.hasOwn(json, name) ? json[name] : undefined;
		const isAbsent = given === undefined || (given === null && type !== 'value');
		const found = isAbsent ? absentValue(field) : valuesOfJson(type, shape, given);
		if (found !== undefined) value[name] = found;
	}
	return value;
}

function valuesOfJson(type: FieldType, shape: string, given: unknown): unknown {
	if (shape === 'list' && Array.isArray(given)) return given.map((item) => valueOfJson(type, item));
	if (shape !== 'map' || !isObject(given)) return valueOfJson(type, given);
	return Object.fromEntries(
		Object.entries(given).map(([key, item]) => [key, valueOfJson(type, item)]),
	);
}

function valueOfJson(type: FieldType, given: unknown): unknown {
	if (typeof type === 'object') return messageOfJson(type, given);
	const isInteger = type === 'int32' || type === 'int64';
	return isInteger && typeof given === 'string' && /^-?\d{1,16}$/.test(given)
		? Number(given)
		: given;
}
