import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import {
	allowedTypes,
	isRoundedInteger,
	itemSchemas,
	knownFields,
	type Operation,
} from 'flotilla/internal';
import { rejectRounded, shortened } from './strict-json.ts';

/** Converts the texts of a path, a query, a header or a form to the value of one field. */
export class TextField {
	readonly isList: boolean;
	/** Whether `''` is a value of its type. */
	readonly takesStrings: boolean;
	/** Converts a string to the value, or to an item if the field is a list. */
	readonly convert: (text: string) => unknown;

	/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: the field can only be an object. */
	constructor({ address, input }: Operation, name: string) {
		const json = input?.json ?? {};
		const schemas = knownFields(json).get(name)?.schemas ?? [];
		const types = allowedTypes(schemas, json);
		this.isList = types?.has('array') === true;
		this.takesStrings = this.isList || types?.has('string') !== false;
		if (types !== undefined && !this.isList && [...types].every(isComposite)) {
			throw new FlotillaError(
				'FLOTILLA_CONTRACT_INVALID',
				`${address} is invalid: its field '${name}' comes from the path, the query, a header or a form, which can only contain strings, numbers and booleans.`,
			);
		}
		this.convert = textReader(this.isList ? allowedTypes(itemSchemas(schemas, json), json) : types);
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
		if (takesBoolean && (text === 'true' || text === 'false')) return text === 'true';
		return takesNull && text === 'null' ? null : text;
	};
}

/** Digits in a URL are mostly an id, so it is not enough that the number prints the same. */
function numberOf(text: string): number {
	const value = Number(text);
	const isOtherId = /^-?\d{16,20}$/.test(text) && BigInt(text) !== BigInt(value);
	return isOtherId || isRoundedInteger(text) ? rejectRounded(text) : value;
}

function isComposite(type: string): boolean {
	return type === 'object' || type === 'array' || type === 'null';
}
