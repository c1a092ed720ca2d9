import type { HttpMessage } from './contract.ts';

/** The cookie that the gateway reads. */
export const SESSION_COOKIE = '__Secure-better-auth.session_token';

export async function messageOf(given: Request | Response): Promise<HttpMessage> {
	const headers = [...given.headers].map(([name, value]) => ({ name, value }));
	return { headers, body: await given.text() };
}

export function initOf({ headers, body }: HttpMessage): { headers: Headers; body: string | null } {
	const pairs = headers.map(({ name, value }): [string, string] => [name, value]);
	return { headers: new Headers(pairs), body: body === '' ? null : body };
}
