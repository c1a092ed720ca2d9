import {
	DatabaseSync,
	type SQLInputValue,
	type SQLOutputValue,
	type StatementSync,
} from 'node:sqlite';

/** The time and randomness for SQL functions. */
export interface Surroundings {
	/** Milliseconds since 1970. */
	wallMs(): number;
	/** 0 to 2^32 - 1. */
	uint32(): number;
}

/**
 * Replaces all functions of SQLite that depend on time or randomness, also within schemas. The only
 * time zone is UTC.
 */
export function replaceImpureFunctions(database: DatabaseSync, surroundings: Surroundings): void {
	virtual.add(database);
	const options = { useBigIntArguments: true };
	const word = (): bigint => BigInt(surroundings.uint32());
	database.function('random', options, () => BigInt.asIntN(64, (word() << 32n) | word()));
	database.function('randomblob', options, (size) =>
		Uint8Array.from({ length: Math.max(1, Number(size)) }, () => surroundings.uint32() & 0xff),
	);
	const now = (): string => new Date(surroundings.wallMs()).toISOString();
	// `deterministic`, because SQLite's own functions are allowed in indexes and constant within a
	// statement.
	const stable = { ...options, deterministic: true };
	database.function('current_timestamp', stable, () => now().slice(0, 19).replace('T', ' '));
	database.function('current_date', stable, () => now().slice(0, 10));
	database.function('current_time', stable, () => now().slice(11, 19));
	const original = originalFunctions();
	for (const [name, { first, count }] of Object.entries(functionsOfTime)) {
		database.function(name, { ...stable, varargs: true }, (...given: SQLInputValue[]) => {
			// The platform reads the clock of the database like this, in most of its polls.
			if (name === 'unixepoch' && given.length === 2 && given[0] === 'now' && given[1] === 'subsec')
				return Math.trunc(surroundings.wallMs()) / 1_000;
			const values = given.filter((value, index) => index < first + count || !isZone(value));
			// Without a time, SQLite takes the current one, also when only `subsec` is given.
			const isBare = values.length === first || isText(values[first], 'subsec');
			if (count === 1 && isBare) values.splice(first, 0, 'now');
			for (let index = first; index < first + count; index++) {
				if (isText(values[index], 'now')) values[index] = now();
			}
			return original(name, values);
		});
	}
}

const virtual = new WeakSet<DatabaseSync>();

/** Whether the time and randomness of a database have been replaced. */
export function isVirtual(database: DatabaseSync): boolean {
	return virtual.has(database);
}

/** The position of the time among the arguments. If only the time is missing, it means now. */
const functionsOfTime = {
	date: { first: 0, count: 1 },
	time: { first: 0, count: 1 },
	datetime: { first: 0, count: 1 },
	julianday: { first: 0, count: 1 },
	unixepoch: { first: 0, count: 1 },
	strftime: { first: 1, count: 1 },
	timediff: { first: 0, count: 2 },
} as const;

/** Returns SQLite's original functions, on a separate connection that is opened on first use. */
function originalFunctions(): (name: string, values: SQLInputValue[]) => SQLOutputValue {
	let database: DatabaseSync | undefined;
	const prepared = new Map<string, StatementSync>();
	return (name, values) => {
		if (database === undefined) {
			database = new DatabaseSync(':memory:');
			virtual.add(database);
		}
		const opened = database;
		const sql = `select ${name}(${values.map(() => '?').join(', ')}) as value`;
		const statement = prepared.getOrInsertComputed(sql, () => opened.prepare(sql));
		statement.setReadBigInts(true);
		return statement.get(...values)?.value ?? null;
	};
}

/** Whether a modifier converts to or from the time zone of the machine. */
function isZone(value: SQLInputValue): boolean {
	return isText(value, 'localtime') || isText(value, 'utc');
}

function isText(value: SQLInputValue | undefined, text: string): boolean {
	return typeof value === 'string' && value.toLowerCase() === text;
}
