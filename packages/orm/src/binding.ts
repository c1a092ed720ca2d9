import type { Reader } from 'flotilla';

/** The handle of `tx`, `read`, a subscriber, a step of a saga or a projection. */
export type Handle = Pick<Reader, 'dialect' | 'query'>;

/**
 * Returns the client of a library for a handle. Its statements run in the transaction of that handle, and in no other:
 * after its end they reject with `FLOTILLA_TX_CLOSED`.
 *
 * @throws {TypeError} The argument is no handle, or its database has another engine than the client needs.
 */
export type Binding<Client> = (t: Handle) => Client;

/** Makes a binding that creates one client for each handle. */
export function binding<Client>(create: (t: Handle) => Client): Binding<Client> {
	// The handle keeps its client. A `WeakMap` would move both to the old generation, with their whole transaction.
	const key = Symbol('client');
	return (t) => {
		// At each call, because the simulator finds the line of the app by the read of `dialect`.
		if (t?.dialect === undefined || typeof t.query !== 'function') {
			throw new TypeError('A client needs the handle of a transaction: tx((t) => db(t).…).');
		}
		if (!Object.hasOwn(t, key)) Object.defineProperty(t, key, { value: create(t) });
		return Reflect.get(t, key) as Client;
	};
}

const engines = { postgres: 'PostgreSQL', sqlite: 'SQLite' };

/** @param entry The entry point that writes SQL for `dialect`. */
export function checkDialect(t: Handle, dialect: Handle['dialect'], entry: string): void {
	if (t.dialect === dialect) return;
	throw new TypeError(
		`@flotilla/orm/${entry} writes SQL for ${engines[dialect]}, but this service runs on ${engines[t.dialect]}. ` +
			`No statement was sent. Give the service the option database: { dialect: '${dialect}' }.`,
	);
}
