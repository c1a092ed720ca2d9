type Transact = (work: (inner: object) => unknown, config?: unknown) => unknown;

/** A database or a transaction of Drizzle. */
interface Client {
	readonly session: { readonly transaction: Transact };
	transaction: Transact;
}

/**
 * Makes each level of nested transactions reserve the connection, as the session does for the first. Drizzle would set a
 * savepoint on the same session, and its rollback would also undo what the outer client has written in the meantime.
 */
export function withReservations<Given extends object>(given: Given): Given {
	const client = given as unknown as Client;
	client.transaction = (work, config) =>
		client.session.transaction((inner) => work(withReservations(inner)), config);
	return given;
}
