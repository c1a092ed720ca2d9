import { absentValue, type Field, type FieldType, type MessageType } from './message-type.ts';
import { DecodeBudget, type DecodeOptions, unreadable } from './options.ts';
import { scalars } from './scalars.ts';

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
		if (!isObject(json)) {
			return this.#isStrict ? json : unreadable(`${type.name} must be an object`);
		}
		this.#budget.countMessage(depth);
		if (this.#isStrict) rejectUnknownFields(type, json);
		const value: Record<string, unknown> = {};
		for (const field of type.fields.values()) {
			const { name } = field;
			const given = Object.hasOwn(json, name) ? json[name] : undefined;
			const isAbsent = given === undefined || (given === null && field.type !== 'value');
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
		if (typeof type === 'object') return this.message(type, json, depth + 1);
		const value = scalars[type].ofJson(json);
		if (!this.#isStrict || typeof value !== 'number' || typeof json !== 'string') return value;
		// `Number` also accepts '', '0x10' and 'Infinity'.
		return type !== 'double' && /^-?\d{1,16}$/.test(json) ? value : undefined;
	}
}

function rejectUnknownFields({ name, fields }: MessageType, json: object): void {
	const known = new Set(fields.values().map((field) => field.name));
	const key = Object.keys(json).find((one) => !known.has(one));
	if (key === undefined) return;
	const shown = key.length > SHOWN_KEY_LENGTH ? `${key.slice(0, SHOWN_KEY_LENGTH)}…` : key;
	unreadable(`${name} has no field '${shown}'`);
}

function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
	return typeof json === 'object' && json !== null && !Array.isArray(json);
}
