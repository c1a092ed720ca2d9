import { errorTable, isDeclaredError, isFlotillaError } from 'flotilla';
import { type Issue, isErrorCode, type Operation } from 'flotilla/internal';
import { fixedLimits } from './limits.ts';
import type { Reachable } from './reachable.ts';
import { entityTag } from './responses/entity-tag.ts';

/** An error in a response of the gateway: problem details (RFC 9457). */
export interface Problem {
	/** The type: `urn:flotilla:error:` and the code, with the operation if its contract declares the error. */
	readonly type: string;
	readonly title: string;
	readonly status: number;
	readonly detail: string;
	readonly code: string;
	readonly requestId: string;
	/** Whether the request took effect: see `Effect`. */
	readonly effect: string;
	/** The problems with the input, by JSON Pointer. */
	readonly errors?: readonly Issue[];
	/** The data of a declared error. */
	readonly data?: unknown;
}

const TYPE = 'urn:flotilla:error:';

/** For the codes whose entry in the error table also has causes between instances, which mean nothing to a client. */
const titles: Readonly<Record<string, string>> = {
	FLOTILLA_UNAUTHENTICATED: 'The credentials are missing or invalid.',
	FLOTILLA_FORBIDDEN: 'The caller lacks the permission for this request.',
};

/**
 * Converts an error for outside callers. Declared errors and rejections by the platform are shown in full; a
 * bug is reported only with the request id, by which the logs explain it.
 *
 * @param operation The called operation, which declares the statuses of its errors.
 */
export function problemOf(
	error: unknown,
	requestId: string,
	operation: Operation | undefined,
): Problem {
	if (isDeclaredError(error)) {
		const { code, data, effect } = error;
		return {
			type: `${TYPE}${error.operation}/${code}`,
			title: inWords(code),
			status: operation?.errors.get(code)?.status ?? 409,
			detail: `The operation failed with '${code}'.`,
			code,
			requestId,
			effect,
			data,
		};
	}
	// An unknown code comes from a plugin with another version of the platform.
	const isKnown = isFlotillaError(error) && isErrorCode(error.code);
	if (!isKnown || isBug(errorTable[error.code].status)) {
		const effect = isFlotillaError(error) ? error.effect : 'unknown';
		const code = 'FLOTILLA_HANDLER_FAILED';
		const { when, remedy } = errorTable[code];
		const detail = `An internal error occurred. ${remedy} The request id is ${requestId}.`;
		return { type: TYPE + code, title: when, status: 500, detail, code, requestId, effect };
	}
	const { code, effect, details } = error;
	const { when, remedy, status } = errorTable[code];
	// Errors below 499 are about the request and safe to show. Others may reveal internals.
	const detail = status < 499 ? error.message.slice(code.length + 2) : `${when} ${remedy}`;
	const shown = status === 499 ? 503 : status;
	const problem = {
		type: TYPE + code,
		title: titles[code] ?? when,
		status: shown,
		detail,
		code,
		requestId,
		effect,
	};
	const issues = details.issues as readonly Issue[] | undefined;
	if (issues === undefined) return problem;
	return { ...problem, errors: issues.slice(0, fixedLimits.issuesListed) };
}

/** Whether the status means a bug, which the log must explain because the response does not. */
export function isBug(status: number): boolean {
	return status === 500;
}

export function problemHeaders(
	{ status, code, data }: Problem,
	reached: (Reachable & Partial<Pick<Operation, 'http'>>) | undefined,
	{ scheme, hadToken }: { readonly scheme: string | undefined; readonly hadToken: boolean },
): Readonly<Record<string, string>> {
	switch (status) {
		case 401:
			if (scheme === undefined) return {};
			return {
				'www-authenticate':
					hadToken && code === 'FLOTILLA_UNAUTHENTICATED'
						? `${scheme} error="invalid_token"`
						: scheme,
			};
		case 403:
			if (code !== 'FLOTILLA_FORBIDDEN' || scheme === undefined) return {};
			return {
				'www-authenticate': `${scheme} error="insufficient_scope", scope="${reached?.auth ?? ''}"`,
			};
		case 412:
			return entityTag(reached?.http, data);
		case 503:
			return { 'retry-after': '1' };
		default:
			return {};
	}
}

/** A code as words: `Out of stock` for `outOfStock`. */
function inWords(code: string): string {
	const words = code.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
	return words.charAt(0).toUpperCase() + words.slice(1);
}
