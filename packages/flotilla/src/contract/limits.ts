// Browsers import this one by name, so that their bundles leave out the rest.
export const valuesBeforeCompiling = 2_000;

/** Fixed bounds of validation. */
export const validationLimits = {
	/** Values, counting each field and item, that a schema of zod validates before a server compiles it. */
	valuesBeforeCompiling: valuesBeforeCompiling as number,
	/** Values from which on a schema of zod reports only its first missing or mistyped field, not all of them. */
	valuesWithAllIssues: 20_000,
} as const;
