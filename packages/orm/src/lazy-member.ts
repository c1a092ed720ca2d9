/** Adds one member to an object, and calls `read` whenever it is read. */
export type LazyMember<Name extends string> = <Target extends object, Value>(
	target: Target,
	read: () => Value,
) => Target & Readonly<Record<Name, Value>>;

/**
 * Makes one getter for all results. V8 keeps the getter of an object literal in the old generation, so one for each
 * result would promote its whole transaction. The member is an own one, so a copy of the result has it too.
 */
export function lazyMember<Name extends string>(name: Name): LazyMember<Name> {
	const source = Symbol(name);
	const shared: PropertyDescriptor = {
		enumerable: true,
		configurable: true,
		get(this: { readonly [source]: () => unknown }): unknown {
			return this[source]();
		},
	};
	return (target, read) => {
		Object.defineProperty(target, source, { value: read });
		return Object.defineProperty(target, name, shared) as never;
	};
}
