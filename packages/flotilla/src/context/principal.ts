/** The authenticated caller. Only a verifier at the gateway sets it; every call passes it on. */
export interface Principal {
	/** The identifier of the caller, unique for its issuer: at most 255 characters. */
	readonly subject: string;
	/** The authority that authenticated the caller. */
	readonly issuer: string;
	/** The tenant on whose behalf it calls. The same subject in another tenant is another caller. */
	readonly tenant?: string;
	/** The permissions of the caller. */
	readonly scopes: readonly string[];
}

/**
 * Text that is equal for two principals exactly if they are the same caller: the same subject of the same issuer, in
 * the same tenant. Scopes do not count. Use it as the key of anything that is kept or counted for each caller.
 */
export function identityOf({ issuer, subject, tenant }: Omit<Principal, 'scopes'>): string {
	// JSON is unambiguous, and well-formed whatever the token contains. Idempotency records store this form.
	return JSON.stringify(tenant === undefined ? [issuer, subject] : [issuer, subject, tenant]);
}

/** The most characters of a tenant. */
export const tenantLengthMax = 255;

/** Whether a value can be the `tenant` of a principal: a string that every header and database holds unchanged. */
export function isTenant(value: unknown): value is string {
	if (typeof value !== 'string' || value === '' || value.length > tenantLengthMax) return false;
	return value.isWellFormed() && !value.includes('\0');
}
