interface Wrapper {
	readonly '~flotilla'?: unknown;
	readonly cause?: unknown;
}

/**
 * Query libraries get the failure of a statement as a `DriverError` of `@flotilla/orm`, and some wrap it once more.
 * Callers and retries need the code and the effect of the platform's error, which is its `cause`. Returns that, or any
 * other error unchanged.
 */
export function withoutDriverError(error: unknown): unknown {
	try {
		const outer = error as Wrapper | undefined;
		const driver = (outer?.['~flotilla'] === undefined ? outer?.cause : outer) as
			| Wrapper
			| undefined;
		return driver?.['~flotilla'] === 'driver-error' ? driver.cause : error;
	} catch {
		// A getter or a proxy may throw. The value is then no error of a library.
		return error;
	}
}
