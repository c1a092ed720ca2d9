import { type Cursor, notUnderstood, type QualifiedName } from './cursor.ts';

/** PostgreSQL's names for the types of the SQL standard that are one word. */
const ALIASES: ReadonlyMap<string, string> = new Map([
	['int', 'int4'],
	['integer', 'int4'],
	['smallint', 'int2'],
	['bigint', 'int8'],
	['real', 'float4'],
	['float', 'float8'],
	['decimal', 'numeric'],
	['dec', 'numeric'],
	['boolean', 'bool'],
]);

const INTERVAL_FIELDS = ['year', 'month', 'day', 'hour', 'minute', 'second'];

/** Reads a type with its modifiers and the brackets of an array, and returns the name of its elements. */
export function readType(cursor: Cursor): QualifiedName {
	const name = readElementType(cursor);
	if (name.name === 'interval') readIntervalFields(cursor);
	cursor.take('array');
	while (cursor.take('[')) {
		if (cursor.peek()?.kind === 'number') cursor.next();
		cursor.expect(']');
	}
	return name;
}

/** Reads a type as it stands before a string, in `timestamp with time zone '…'`. */
export function readElementType(cursor: Cursor): QualifiedName {
	const builtIn = (name: string): QualifiedName => ({ schema: undefined, name });
	if (cursor.take('double', 'precision')) return builtIn('float8');
	const time = cursor.takeAny('timestamp', 'time');
	if (time !== undefined) {
		readModifiers(cursor);
		cursor.take('without', 'time', 'zone');
		return builtIn(cursor.take('with', 'time', 'zone') ? `${time}tz` : time);
	}
	const varying = cursor.takeAny('character', 'char', 'bit');
	let name: QualifiedName;
	if (varying === 'bit') name = builtIn(cursor.take('varying') ? 'varbit' : 'bit');
	else if (varying !== undefined) name = builtIn(cursor.take('varying') ? 'varchar' : 'bpchar');
	else {
		const alias = cursor.takeAny(...ALIASES.keys());
		name = alias === undefined ? cursor.qualifiedName() : builtIn(ALIASES.get(alias) as string);
	}
	readModifiers(cursor);
	return name;
}

export function readIntervalFields(cursor: Cursor): void {
	if (cursor.takeAny(...INTERVAL_FIELDS) === undefined) return;
	if (cursor.take('to')) cursor.expectAny(...INTERVAL_FIELDS);
	readModifiers(cursor);
}

function readModifiers(cursor: Cursor): void {
	if (!cursor.sees('(')) return;
	cursor.enclosed(() =>
		cursor.list(() => {
			const { kind } = cursor.next();
			if (kind !== 'number' && kind !== 'word') throw notUnderstood;
		}),
	);
}
