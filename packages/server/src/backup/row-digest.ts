import { hash } from 'node:crypto';
import { isSameDecimal } from 'flotilla/internal';
import type { Row, Value } from './snapshot/format.ts';

type Canonical = (value: Value) => unknown;

/** A hash of rows in any order. Values that two engines only spell differently count as equal. */
export class RowDigest {
	readonly #columns: readonly Canonical[] | undefined;
	#sum = 0n;

	/** @param types Those of the columns in PostgreSQL, if the rows move between it and SQLite. */
	constructor(types: readonly string[] | undefined) {
		this.#columns = types?.map(canonicalOf);
	}

	add(row: Row): void {
		const values =
			this.#columns?.map((canonical, index) =>
				row[index] === null ? null : canonical(row[index] as Value),
			) ?? row;
		this.#sum += BigInt(`0x${hash('sha256', JSON.stringify(values))}`);
	}

	equals(other: RowDigest): boolean {
		return this.#sum === other.#sum;
	}
}

function canonicalOf(type: string): Canonical {
	if (type === 'jsonb') return (value) => [JSON.parse(String(plain(value)), canonicalJson)];
	if (type.startsWith('numeric'))
		return (value) => String(plain(value)).replace(/\.0+$|(?<=\.\d*[1-9])0+$/, '');
	if (type.startsWith('timestamp') && type.endsWith(' with time zone'))
		return (value) => Date.parse(String(plain(value))) || plain(value);
	return plain;
}

/** SQLite chooses the type of a number by its value and its column. */
function plain(value: Value): Value {
	if (value === null || typeof value !== 'object') return String(value);
	if ('integer' in value) return value.integer;
	return 'real' in value ? String(Number(value.real)) : value;
}

/** Sorts keys, and keeps the digits of a number that a double would round. */
function canonicalJson(_key: string, value: unknown, { source = '' } = {}): unknown {
	if (typeof value === 'number' && !isSameDecimal(source, String(value))) return source;
	if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(
		Object.entries(value).toSorted(([left], [right]) => (left < right ? -1 : 1)),
	);
}
