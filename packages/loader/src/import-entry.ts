type Namespace = Readonly<Record<string, unknown>>;

/**
 * Imports a module of the user.
 *
 * @throws The error of the module, or an `Error` if it stalls: see `unlessStalled`.
 */
export async function importEntry(url: string): Promise<Namespace> {
	const { entry } = await unlessStalled(import(asynchronousImporterOf(url)));
	return entry;
}

/** Waits for an import, and rejects if this thread has nothing left to do before it settles. */
export async function unlessStalled<T>(importing: Promise<T>): Promise<T> {
	const stalled = Promise.withResolvers<never>();
	const onIdle = (): void =>
		stalled.reject(new Error('A top-level `await` in it or in one of its imports never settles'));
	process.once('beforeExit', onIdle);
	try {
		return await Promise.race([importing, stalled.promise]);
	} finally {
		process.off('beforeExit', onIdle);
	}
}

/** If modules without any `await` throw a primitive, Node prints an excerpt of its internal source. */
function asynchronousImporterOf(url: string): string {
	const source = `export * as entry from ${JSON.stringify(url)}; await 0;`;
	return `data:text/javascript,${encodeURIComponent(source)}`;
}
