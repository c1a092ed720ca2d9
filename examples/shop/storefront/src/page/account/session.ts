import { computed, signal } from '@preact/signals';

interface Session {
	readonly email: string;
	/** The id of the customer, to whom each later token must belong. */
	readonly subject?: string;
	/** Only in memory, where it is gone with the page. The cookie of the session gets the next one. */
	readonly token?: string;
}

/** The customer who is signed in. All tabs of this browser share the session. */
export const session = signal(keptSession(localStorage.getItem('session')));

/** The address of that customer in one spelling; `undefined` for a guest. */
export const customer = computed(() => session.value?.email.toLowerCase());

/** Whether the shop ended the last session, rather than the customer. */
export const hasExpired = signal(false);

addEventListener('storage', ({ key, newValue }) => {
	if (key === 'session') session.value = keptSession(newValue);
});

export function beginSession(email: string, token: string): void {
	const subject = subjectOf(token);
	localStorage.setItem('session', JSON.stringify({ email, subject }));
	session.value = { email, subject, token };
	hasExpired.value = false;
}

/** Reads the id of the customer from a JSON Web Token. */
export function subjectOf(token: string): string {
	const [, claims = ''] = token.replaceAll('-', '+').replaceAll('_', '/').split('.');
	return JSON.parse(atob(claims)).sub;
}

export function endSession(reason = { hasExpired: false }): void {
	localStorage.removeItem('session');
	session.value = undefined;
	hasExpired.value = reason.hasExpired;
}

function keptSession(text: string | null): Session | undefined {
	return JSON.parse(text ?? 'null') ?? undefined;
}
