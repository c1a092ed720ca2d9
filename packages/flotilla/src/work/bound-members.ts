/**
 * Makes an object with the names of `table`, such as `t.emit`. It creates a member only when it is used, so a
 * transaction does not pay for all events and commands that its service knows.
 *
 * @param table Built once, and shared by all transactions.
 */
export function boundMembers<Entry extends object, Member>(
	table: Readonly<Record<string, Entry>>,
	bind: (entry: Entry) => Member,
): Readonly<Record<string, Member>> {
	const members: object = new Proxy(table, {
		get: (_, name) =>
			Object.hasOwn(table, name) ? bind(table[name as string] as Entry) : Reflect.get(table, name),
		set: () => false,
	});
	return members as Readonly<Record<string, Member>>;
}
