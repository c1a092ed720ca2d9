/** The scopes that an `auth` requires, all of them. Spaces separate them, as in RFC 6749. */
export function scopesOf(auth: string | undefined): readonly string[] {
	return auth === undefined || auth === 'public' ? [] : auth.split(' ');
}

/** The first scope of an `auth` that is not granted. */
export function missingScope(auth: string, granted: readonly string[]): string | undefined {
	if (!auth.includes(' ')) return granted.includes(auth) ? undefined : auth;
	return scopesOf(auth).find((scope) => !granted.includes(scope));
}
