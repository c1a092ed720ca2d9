import { malformed } from '@flotilla/http';
import {
	allowedTypes,
	fitsAny,
	itemSchemas,
	type JsonSchema,
	keySchemas,
	knownFields,
} from 'flotilla/internal';
import type { Query } from './query-string.ts';
import { shortened } from './strict-json.ts';
import { textReader } from './text-fields.ts';

/** A name and up to 32 keys. Only the last may be empty, and then appends to a list. */
const KEY = /^[^[]+((?:\[[^[\]]+\]){0,32})(\[\])?$/;

/** The texts at one place of a value, or the places below it. */
interface Branch {
	readonly texts: string[];
	readonly below: Map<string, Branch>;
	isList: boolean;
}

/** Reads the fields of a query or a form that are written with brackets: `filter[owner]=ada`, `items[0][price]=7`, `expand[]=a`. */
export class BracketFields {
	readonly #json: JsonSchema;
	readonly #fields: ReadonlyMap<string, string>;

	/** @param fields The fields of the input, by their names in the request. */
	constructor(json: JsonSchema, fields: ReadonlyMap<string, string>) {
		this.#json = json;
		this.#fields = fields;
	}

	/**
	 * Adds its fields to an input, and returns the other pairs.
	 *
	 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: the keys describe no value, or several.
	 */
	take(pairs: Query, input: Record<string, unknown>): Query {
		if (this.#fields.size === 0) return pairs;
		const others = new Map<string, readonly string[]>();
		const root = newBranch();
		for (const [key, texts] of pairs) {
			const field = this.#fields.get(key.split('[', 1)[0] ?? '');
			if (field === undefined) others.set(key, texts);
			else addTexts(below(root, field), key, texts);
		}
		for (const [field, branch] of root.below)
			input[field] = this.#valueOf(
				branch,
				knownFields(this.#json).get(field)?.schemas ?? [],
				field,
			);
		return others;
	}

	#valueOf({ texts, below, isList }: Branch, schemas: readonly unknown[], name: string): unknown {
		const json = this.#json;
		const items = itemSchemas(schemas, json);
		if (below.size === 0) {
			const single = this.#scalarOf(texts[0] ?? '', schemas);
			const isSingle =
				!isList && texts.length === 1 && (items.length === 0 || fitsAny(schemas, json, single));
			return isSingle ? single : texts.map((text) => this.#scalarOf(text, items));
		}
		if (texts.length > 0)
			malformed(`The request has '${shortened(name)}' both with and without keys.`);
		const indices = Array.from({ length: below.size }, (_, index) => `${index}`);
		if (items.length > 0 && indices.every((index) => below.has(index)))
			return indices.map((index) =>
				this.#valueOf(below.get(index) as Branch, items, `${name}[${index}]`),
			);
		return Object.fromEntries(
			[...below].map(([key, branch]) => [
				key,
				this.#valueOf(branch, keySchemas(schemas, json, key), `${name}[${key}]`),
			]),
		);
	}

	/** A text stays one if a schema takes it. Beside a constant such as `now`, other texts may be numbers. */
	#scalarOf(text: string, schemas: readonly unknown[]): unknown {
		if (fitsAny(schemas, this.#json, text)) return text;
		const types = new Set(allowedTypes(schemas, this.#json));
		types.delete('string');
		return textReader(types)(text);
	}
}

function addTexts(field: Branch, key: string, texts: readonly string[]): void {
	const [, keys, appends] = KEY.exec(key) ?? [];
	if (keys === undefined || /\[__proto__\]|\[constructor\]\[prototype\]/.test(keys))
		malformed(`The request has the key '${shortened(key)}', which is not allowed.`);
	const branch = (keys.match(/[^[\]]+/g) ?? []).reduce<Branch>(below, field);
	for (const text of texts) branch.texts.push(text);
	branch.isList ||= appends !== undefined;
}

function below(branch: Branch, key: string): Branch {
	const found = branch.below.get(key) ?? newBranch();
	branch.below.set(key, found);
	return found;
}

function newBranch(): Branch {
	return { texts: [], below: new Map(), isList: false };
}
