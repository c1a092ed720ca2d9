/** Omits the values that are `undefined`, which optional properties do not accept. */
export function defined<T extends object>(
	values: T,
): { [Name in keyof T]?: Exclude<T[Name], undefined> } {
	const given = Object.entries(values).filter(([, value]) => value !== undefined);
	return Object.fromEntries(given) as never;
}
