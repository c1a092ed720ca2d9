import { protoFieldName } from 'flotilla/internal';
import { type Field, type FieldType, isMessage, type MessageType } from './message-type.ts';
import { DecodeBudget, type DecodeOptions, unreadable } from './options.ts';
import { absentValue, scalars, takesNull } from './scalars.ts';

/**
 * Converts the parsed JSON of a message, as Protocol Buffers libraries write it, to the object that `decodeMessage`
 * returns: integers may be strings, and empty lists may be absent.
 *
 * A strict conversion leaves values of the wrong type as they are, for a schema that reports each with its path. A tolerant
 * one rejects them. The parser of the JSON has to limit its entries.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function messageOfJson(type: MessageType, json: unknown, options: DecodeOptions): unknown {
	return new JsonDecoder(options).message(type, json, 1);
}

const SHOWN_KEY_LENGTH = 64;

class JsonDecoder {
	readonly #budget: DecodeBudget;
	readonly #isStrict: boolean;

	constructor(options: DecodeOptions) {
		this.#budget = new DecodeBudget(options);
		this.#isStrict = !options.isTolerant;
	}

	message(type: MessageType, json: unknown, depth: number): unknown {
		if (type.json !== undefined) {
			const only = type.fields.get(1) as Field;
			return type.fields.size === 1 ? this.#field(type, only, json, depth) : json;
		}
		if (type.name === 'google.protobuf.FieldMask' && typeof json === 'string') {
			return { paths: json.split(',').filter(Boolean).map(protoFieldName) };
		}
		if (!isObject(json)) {
			return this.#isStrict ? json : unreadable(`${type.name} must be an object`);
		}
		this.#budget.countMessage(depth);
		if (this.#isStrict) rejectUnknownFields(type, json);
		const value: Record<string, unknown> = {};
		for (const field of type.fields.values()) {
			const { name } = field;
			const given = givenFor(field, json);
			const isAbsent = given === undefined || (given === null && !takesNull(field.type));
			const found = isAbsent ? absentValue(field) : this.#field(type, field, given, depth);
			if (found !== undefined) value[name] = found;
		}
		return value;
	}

	#field(owner: MessageType, { name, type, shape }: Field, given: unknown, depth: number): unknown {
		if (type === 'value') return given;
		const mistyped = (json: unknown): unknown =>
			this.#isStrict ? json : unreadable(`${owner.name}.${name} has the wrong type`);
		const convert = (json: unknown): unknown => this.#value(type, json, depth) ?? mistyped(json);
		if (shape === 'single') return convert(given);
		if (shape === 'list') return Array.isArray(given) ? given.map(convert) : mistyped(given);
		if (!isObject(given)) return mistyped(given);
		return Object.fromEntries(Object.entries(given).map(([key, item]) => [key, convert(item)]));
	}

	/** Returns `undefined` for a value of the wrong type. */
	#value(type: Exclude<FieldType, 'value'>, json: unknown, depth: number): unknown {
		if (isMessage(type)) return this.message(type, json, depth + 1);
		if (typeof type === 'object') return type.ofJson(json);
		const value = scalars[type].ofJson(json);
		if (!this.#isStrict || typeof value !== 'number' || typeof json !== 'string') return value;
		// `Number` also accepts '', '0x10' and 'Infinity'.
		return type !== 'double' && /^-?\d{1,16}$/.test(json) && Number.isSafeInteger(value)
			? value
			: undefined;
	}
}

function givenFor(
	{ name, declaredName = name }: Field,
	json: Readonly<Record<string, unknown>>,
): unknown {
	const hasOther = declaredName !== name && Object.hasOwn(json, declaredName);
	if (!Object.hasOwn(json, name)) return hasOther ? json[declaredName] : undefined;
	return hasOther ? unreadable(`it has the field ${name} twice`) : json[name];
}

function rejectUnknownFields({ name, fields }: MessageType, json: object): void {
	const known = new Set(fields.values().flatMap((field) => [field.name, field.declaredName]));
	const key = Object.keys(json).find((one) => !known.has(one));
	if (key === undefined) return;
	const shown = key.length > SHOWN_KEY_LENGTH ? `${key.slice(0, SHOWN_KEY_LENGTH)}…` : key;
	unreadable(`${name} has no field '${shown}'`);
}

function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
	return typeof json === 'object' && json !== null && !Array.isArray(json);
}
