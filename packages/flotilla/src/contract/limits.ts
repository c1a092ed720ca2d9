/** Fixed bounds of validation. */
export const validationLimits = {
	/** Values, counting each field and item, that a schema of zod validates before a server compiles it. */
	valuesBeforeCompiling: 2_000,
} as const;
