import { effect, type Signal, signal } from '@preact/signals';
import { keep, recall } from './memory.ts';

const NAME = 'flotilla-api-token';

/** The fields in which responses usually have a token. */
export const TOKEN_FIELDS: readonly string[] = ['token', 'accessToken', 'access_token'];

/** The bearer token of requests. Stored only in this tab's session storage. */
export const token: Signal<string> = signal(recall('sessionStorage', NAME));

/** `set` until the token is known to be of no use. */
export const tokenState: Signal<'set' | 'expired' | 'rejected'> = signal('set');

/** The longest delay of a timer. */
const DELAY_MAX_MS = 2 ** 31 - 1;

effect(() => {
	keep('sessionStorage', NAME, token.value);
	tokenState.value = 'set';
	const leftMs = expiryMsOf(token.value) - Date.now();
	if (!(leftMs < DELAY_MAX_MS)) return undefined;
	const timer = setTimeout(
		() => {
			tokenState.value = 'expired';
		},
		Math.max(leftMs, 0),
	);
	return () => clearTimeout(timer);
});

/** When a JSON Web Token expires; `NaN` for a token that does not say so. */
function expiryMsOf(text: string): number {
	try {
		const [, claims = ''] = text.replaceAll('-', '+').replaceAll('_', '/').split('.');
		return JSON.parse(atob(claims)).exp * 1_000;
	} catch {
		return Number.NaN;
	}
}

/** Whether the form for the token is open. */
export const isAskingForToken: Signal<boolean> = signal(false);
