import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import {
	allowedTypes,
	fitsAny,
	isRoundedInteger,
	itemSchemas,
	type JsonSchema,
	knownFields,
	leavesOfAll,
	type Operation,
} from 'flotilla/internal';
import type { Query } from './query-string.ts';
import { rejectRounded, shortened } from './strict-json.ts';

/** No value of these formats is empty, or has a comma. */
const plainFormats: ReadonlySet<unknown> = new Set([
	'date',
	'date-time',
	'time',
	'uuid',
	'ipv4',
	'ipv6',
	'email',
]);

/** A checkbox sends `on`, and Python writes `True`. */
const booleans: ReadonlyMap<string, boolean> = new Map([
	...['true', 'on', '1'].map((text) => [text, true] as const),
	...['false', 'off', '0'].map((text) => [text, false] as const),
]);

/** Converts the texts of a path, a query, a header or a form to the value of one field. */
export class TextField {
	readonly isList: boolean;
	/** Converts a string to the value, or to an item if the field is a list. */
	readonly convert: (text: string) => unknown;
	readonly #json: JsonSchema;
	/** The schemas of the value, or of an item. */
	readonly #scalars: readonly unknown[];

	/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: the field can only be an object. */
	constructor({ address, input }: Operation, name: string) {
		const json = input?.json ?? {};
		const schemas = knownFields(json).get(name)?.schemas ?? [];
		const types = allowedTypes(schemas, json);
		this.isList = types?.has('array') === true;
		this.#json = json;
		this.#scalars = this.isList ? itemSchemas(schemas, json) : schemas;
		if (types !== undefined && !this.isList && [...types].every(isComposite)) {
			throw new FlotillaError(
				'FLOTILLA_CONTRACT_INVALID',
				`${address} is invalid: its field '${name}' comes from the path, the query, a header or a form, which can only contain strings, numbers and booleans.`,
			);
		}
		this.convert = textReader(allowedTypes(this.#scalars, json));
	}

	/**
	 * Reads two habits of clients: `a,b` for a list, and an empty text for no value. A text that may be a value stays one.
	 */
	spelledOut(texts: readonly string[]): readonly string[] {
		const items = this.isList
			? texts.flatMap((text) => (text.includes(',') && !this.#mayBe(text) ? text.split(',') : text))
			: texts;
		return items.includes('') && !this.#mayBe('') ? items.filter(Boolean) : items;
	}

	/** @param text It is empty, or has a comma. */
	#mayBe(text: string): boolean {
		if (this.#scalars.length === 0) return true;
		return leavesOfAll(this.#scalars, this.#json).some(
			({ json }) =>
				fitsAny([json], this.#json, text) &&
				!plainFormats.has(json.format) &&
				text.length >= Number(json.minLength ?? 0),
		);
	}

	fromHeader(value: string): unknown {
		if (!this.isList) return this.convert(value);
		return value
			.split(',')
			.map((item) => item.trim())
			.filter(Boolean)
			.map(this.convert);
	}
}

/**
 * Gives `tag[]=a` and `tag[0]=a` the key `tag`, if that is a list. Spells out the texts of each field, and drops a key without any.
 *
 * @param fieldOf Returns the field of a key.
 */
export function plainPairs(pairs: Query, fieldOf: (key: string) => TextField | undefined): Query {
	const entries = [...pairs].map(([key, texts]) => {
		const [, name = key, index] =
			(fieldOf(key) === undefined && /^([^[]+)\[(\d*)\]$/.exec(key)) || [];
		return { key: fieldOf(name)?.isList ? name : key, index: Number(index ?? 0), texts };
	});
	const plain = new Map<string, readonly string[]>();
	for (const [key, same] of Map.groupBy(entries, (entry) => entry.key)) {
		const texts = same.sort((a, b) => a.index - b.index).flatMap((entry) => entry.texts);
		const spelled = fieldOf(key)?.spelledOut(texts) ?? texts;
		if (spelled.length > 0) plain.set(key, spelled);
	}
	return plain;
}

/**
 * Converts the values of a key of a query or a form.
 *
 * @param field `undefined` if the schema does not name it.
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: there are several, and the field is no list.
 */
export function valueOfKey(
	field: TextField | undefined,
	key: string,
	texts: readonly string[],
): unknown {
	if (field?.isList) return texts.map(field.convert);
	if (texts.length > 1) {
		malformed(`The request has the key '${shortened(key)}' twice, but the field is not a list.`);
	}
	const [text = ''] = texts;
	return field === undefined ? text : field.convert(text);
}

/**
 * Converts a string to the type in its schema. It stays a string where the schema allows one, or where it
 * does not fit: the validation then reports the problem.
 *
 * @param types The types that the schema allows; `undefined` for all.
 */
export function textReader(types: ReadonlySet<string> | undefined): (text: string) => unknown {
	if (types === undefined || types.has('string')) return (text) => text;
	const takesNumber = types.has('number') || types.has('integer');
	const takesBoolean = types.has('boolean');
	const takesNull = types.has('null');
	return (text) => {
		if (takesNumber && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(text)) {
			return numberOf(text);
		}
		const truth = takesBoolean ? booleans.get(text.toLowerCase()) : undefined;
		if (truth !== undefined) return truth;
		return takesNull && text === 'null' ? null : text;
	};
}

/** Digits in a URL are mostly an id, so it is not enough that the number prints the same. */
function numberOf(text: string): number {
	const value = Number(text);
	const isOtherId = /^-?\d{16,20}$/.test(text) && BigInt(text) !== BigInt(value);
	return isOtherId || isRoundedInteger(text) ? rejectRounded(text) : value;
}

/** Whether a field takes a scalar, or a list of them. */
export function isTextField(json: JsonSchema, name: string): boolean {
	const schemas = knownFields(json).get(name)?.schemas ?? [];
	const isList = allowedTypes(schemas, json)?.has('array');
	const types = allowedTypes(isList ? itemSchemas(schemas, json) : schemas, json);
	return types === undefined || ![...types].every(isComposite);
}

function isComposite(type: string): boolean {
	return type === 'object' || type === 'array' || type === 'null';
}
