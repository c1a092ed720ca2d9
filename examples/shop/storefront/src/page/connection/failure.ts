import { isDeclaredError, isFlotillaError } from 'flotilla/client';

/** A failed call in words for customers. */
export interface Failure {
	/**
	 * `unavailable`: no response arrived. `rejected`: the shop rejected the call, and would do so again. `busy`: it may
	 * succeed later. `broken`: the shop or this page failed.
	 */
	readonly kind: 'unavailable' | 'rejected' | 'busy' | 'broken';
	readonly text: string;
	/** Finds the request in the shop's logs. */
	readonly requestId?: string;
	/** The first problem of each input field, by the field's name. */
	readonly fields?: Readonly<Record<string, string>>;
}

const busy = { kind: 'busy', text: 'The shop is busy. Try again in a moment.' } as const;

/** By error code of the contracts or the platform. */
const failures: Readonly<Record<string, Failure>> = {
	emailTaken: {
		kind: 'rejected',
		text: 'Email is taken.',
		fields: { email: 'belongs to an account already' },
	},
	wrongCredentials: { kind: 'rejected', text: 'Email or password is wrong.' },
	notCancellable: { kind: 'rejected', text: 'The order can no longer be cancelled.' },
	unknownProduct: { kind: 'rejected', text: 'A product in your basket is no longer sold.' },
	invalidCard: { kind: 'rejected', text: 'This gift card does not exist, or was redeemed.' },
	walletFull: { kind: 'rejected', text: 'Your wallet is full. The gift card keeps its value.' },
	FLOTILLA_CONNECTION_LOST: { kind: 'unavailable', text: 'The shop did not respond.' },
	FLOTILLA_DEADLINE_EXCEEDED: busy,
	FLOTILLA_OVERLOADED: busy,
	FLOTILLA_UNAVAILABLE: busy,
	FLOTILLA_RATE_LIMITED: { kind: 'busy', text: 'That was too fast. Wait a minute.' },
	FLOTILLA_UNAUTHENTICATED: { kind: 'rejected', text: 'Your session has ended.' },
	FLOTILLA_INPUT_INVALID: { kind: 'rejected', text: 'The shop rejected the input.' },
	FLOTILLA_OUTPUT_INVALID: { kind: 'broken', text: 'This page is out of date. Reload it.' },
};

export function failureOf(error: unknown): Failure {
	const broken = { kind: 'broken', text: 'Something went wrong in the shop.' } as const;
	if (isDeclaredError(error)) return failures[error.code] ?? { ...broken, kind: 'rejected' };
	if (!isFlotillaError(error)) return broken;
	const { requestId, issues } = error.details;
	return {
		...(failures[error.code] ?? broken),
		...(typeof requestId === 'string' && { requestId }),
		...(Array.isArray(issues) && { fields: firstProblems(issues) }),
	};
}

/** @param issues Each has the JSON pointer of a value, such as `/email`. */
function firstProblems(
	issues: readonly { readonly path: string; readonly message: string }[],
): Record<string, string> {
	return Object.fromEntries(
		issues.toReversed().map(({ path, message }) => [path.split('/')[1] ?? '', message]),
	);
}
