import { malformed, type RequestHead } from '@flotilla/http';
import type { Consistency } from 'flotilla';
import { isConsistency, Seen } from 'flotilla/internal';
import type { Outgoing } from './exchange.ts';
import { fixedLimits } from './limits.ts';

/**
 * Reads the level at which the queries of a request run.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function consistencyOf({ headers }: RequestHead): Consistency | undefined {
	const level = headers['flotilla-consistency'];
	if (level === undefined || isConsistency(level)) return level;
	malformed('The header Flotilla-Consistency must be strong, causal or eventual.');
}

/**
 * Reads the session of a request, and returns it in the response if it advances. It needs no signature: it belongs to this
 * request alone, and a forged position makes a read `eventual` or `strong`, which the client may ask for anyway.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function sessionOf({ headers }: RequestHead, response: Outgoing): Seen | undefined {
	const text = headers['flotilla-seen'] as string | undefined;
	if (text === undefined) return undefined;
	const seen = text.length <= fixedLimits.seenLength ? Seen.parse(text) : undefined;
	if (seen === undefined) {
		malformed(
			`The header Flotilla-Seen must be 'v1' or that of an earlier response, with at most ${fixedLimits.seenLength} characters.`,
		);
	}
	const report = (): void => {
		if (!response.headersSent) response.setHeader('flotilla-seen', seen.text);
	};
	seen.onAdvance = report;
	return seen;
}
