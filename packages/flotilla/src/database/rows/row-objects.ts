import { databaseLimits } from '../limits.ts';

/** A property of the objects that the rows of a result become. */
export interface RowField {
	/** If several fields have one name, the last one counts. */
	readonly name: string;
	/** The position or the name of its column in a row. */
	readonly from: number | string;
	/** Never gets `null`. Default: the value stays as it is. */
	readonly convert?: ((value: never) => unknown) | undefined;
	/** Whether to omit the property if it would be `null`. */
	readonly omitsNull?: boolean | undefined;
}

type Row = Record<number | string, unknown>;
type Build = (rows: readonly object[], fields: readonly RowField[]) => Row[];

/** By the names and sources of their fields, oldest first. */
const builders = new Map<string, Build>();

/**
 * Makes an object of each row. A large result gets a function with an object literal of its own: V8 looks up each property
 * of the general loop by its name, which costs ten times as much.
 */
export function rowObjects(
	rows: readonly object[],
	fields: readonly RowField[],
): Record<string, unknown>[] {
	return (rows.length < databaseLimits.rowsForBuilder ? buildAny : builderOf(fields))(rows, fields);
}

function buildAny(rows: readonly object[], fields: readonly RowField[]): Row[] {
	const objects: Row[] = [];
	for (const row of rows) {
		let object: Row = {};
		for (const { name, from, convert, omitsNull } of fields) {
			let value = (row as Row)[from];
			if (value !== null && convert !== undefined) value = convert(value as never);
			if (value === null && omitsNull) continue;
			// An assignment would change the prototype.
			if (name === '__proto__') object = { ...object, [name]: value };
			else object[name] = value;
		}
		objects.push(object);
	}
	return objects;
}

function builderOf(fields: readonly RowField[]): Build {
	const key = JSON.stringify(
		fields.map(({ name, from, convert, omitsNull }) => [name, from, !convert, !omitsNull]),
	);
	let build = builders.get(key);
	if (build === undefined) {
		build = generated(fields) ?? buildAny;
		if (builders.size >= databaseLimits.rowBuilders)
			builders.delete(builders.keys().next().value as string);
		builders.set(key, build);
	}
	return build;
}

/** Unrolls `buildAny`. Names enter the code only as JSON strings, and values never do. */
function generated(fields: readonly RowField[]): Build | undefined {
	if (fields.some(({ name }) => name === '__proto__')) return undefined;
	const converters: string[] = [];
	const reads: string[] = [];
	const literal: string[] = [];
	const assignments: string[] = [];
	for (const [at, { name, from, convert, omitsNull }] of fields.entries()) {
		const [key, value] = [JSON.stringify(name), `value${at}`];
		reads.push(`let ${value} = row[${JSON.stringify(from)}];`);
		if (convert !== undefined) {
			converters.push(`const convert${at} = fields[${at}].convert;`);
			reads.push(`if (${value} !== null) ${value} = convert${at}(${value});`);
		}
		const assignment = `object[${key}] = ${value};`;
		if (omitsNull) assignments.push(`if (${value} !== null) ${assignment}`);
		else if (assignments.length > 0) assignments.push(assignment);
		else literal.push(`${key}: ${value}`);
	}
	const body = `'use strict';
		${converters.join('\n')}
		const objects = [];
		for (let index = 0; index < rows.length; index++) {
			const row = rows[index];
			${reads.join('\n')}
			const object = { ${literal.join(', ')} };
			${assignments.join('\n')}
			objects.push(object);
		}
		return objects;`;
	try {
		return new Function('rows', 'fields', body) as Build;
	} catch (error) {
		// The process runs with `--disallow-code-generation-from-strings`.
		if ((error as Error).name === 'EvalError') return undefined;
		throw error;
	}
}
