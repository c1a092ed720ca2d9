import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { FlotillaError, isFlotillaError, type Principal } from 'flotilla';
import { identityOf, isTenant, tenantLengthMax } from 'flotilla/internal';
import { type CrossOrigin, isFromOwnPage, rejectForged } from '../cross-origin.ts';
import { fixedLimits } from '../limits.ts';
import { unauthenticated } from '../rejections.ts';
import type { TokenSources } from './token-sources.ts';
import type { Verified, Verifier } from './verifier.ts';

/** The credentials of a request, as its protocol transports them. */
interface Given {
	/** Where `headers` may have a token. */
	readonly tokens?: TokenSources;
	/** Whether its method is that of a link, with which browsers name no origin. */
	readonly mayBeLink?: boolean;
	readonly isCommand?: boolean;
	/** Whether it is known to have no idempotency key, and so repeats no command. */
	readonly hasNoKey?: boolean;
	/** The `X-API-Key` header. */
	readonly apiKey?: string | undefined;
	/** Whether the URL has an API key, where it would reach logs. */
	readonly hasKeyInUrl?: boolean;
	/** The connection, whose handshake may have shown a certificate. */
	readonly socket?: Socket;
	readonly headers?: IncomingHttpHeaders;
	/** The other origins whose pages may use a certificate. */
	readonly crossOrigin?: CrossOrigin | undefined;
}

/** The authenticated sender of a request. */
export interface Sender {
	readonly principal: Principal;
	/** When its credentials expire, in milliseconds since 1970. */
	readonly expiresAtMs: number;
	/** Whether they have expired. */
	readonly hasExpired: boolean;
	/** The digest of the API key that it sent. */
	readonly apiKey: string | undefined;
}

/** The credentials of one request. They are verified once, however many operations the request calls. */
export class Credentials {
	readonly #given: Given;
	#sender: Promise<Sender | undefined> | undefined;

	constructor(given: Given) {
		this.#given = given;
	}

	/**
	 * Returns the sender of the request; `undefined` for a guest. The sender of an expired token counts: it may
	 * still get the result of a command that it sent before.
	 *
	 * Credentials that cannot be verified never count as none, not even for a public operation: the sender may
	 * repeat a command that it sent when they were valid, and as a guest it would take effect again. The exception is a
	 * cookie on a request without an idempotency key.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`, `FLOTILLA_ORIGIN_NOT_ALLOWED`; `FLOTILLA_UNAVAILABLE`: the verifier failed.
	 */
	sender(verify: Verifier | undefined): Promise<Sender | undefined> {
		this.#sender ??= this.#verified(verify);
		return this.#sender;
	}

	/** Verifies the credentials again. Returns whether they have lost their principal or one of its scopes; `false` if unknown. */
	async haveLost(before: Principal, verify: Verifier | undefined): Promise<boolean> {
		try {
			const { principal } = (await this.#verified(verify)) ?? {};
			if (principal === undefined || identityOf(principal) !== identityOf(before)) return true;
			return before.scopes.some((scope) => !principal.scopes.includes(scope));
		} catch (error) {
			return isFlotillaError(error, 'FLOTILLA_UNAUTHENTICATED');
		}
	}

	async #verified(verify: Verifier | undefined): Promise<Sender | undefined> {
		// A gateway without a verifier knows no principals, whatever a proxy adds to the request.
		if (verify === undefined) return undefined;
		const { tokens, apiKey, hasKeyInUrl, socket, headers = {} } = this.#given;
		const token = tokens?.inHeaders(headers);
		const hasToken = token !== undefined;
		const hasKey = verify.apiKey !== undefined && apiKey !== undefined;
		if (verify.apiKey !== undefined && hasKeyInUrl) {
			unauthenticated('The API key is in the URL, which reaches logs. Send it as X-API-Key.');
		}
		const client = verify.certificate?.clientOf(socket as TLSSocket);
		if (Number(hasToken) + Number(hasKey) + Number(client !== undefined) > 1) {
			unauthenticated('The request has more than one credential. Send only one.');
		}
		if (client !== undefined) {
			const { principal } = client;
			if (principal === undefined)
				unauthenticated('The certificate of the client is not accepted.');
			// A browser shows its certificate for the forms and scripts of every page. Links name no origin.
			if (headers.origin !== undefined)
				rejectForged({ headers }, 'the gateway with a certificate', this.#given.crossOrigin);
			return senderOf(principal, {});
		}
		if (hasToken) return senderOfToken(token, verify);
		if (hasKey) return senderOfKey(apiKey, verify);
		// Browsers send cookies unasked, so every other credential comes first.
		const cookie = tokens?.inCookies(headers);
		if (cookie !== undefined) return this.#senderOfCookie(cookie, verify);
		const principal = verify.guest?.({ address: socket?.remoteAddress ?? '', headers });
		return principal && senderOf(principal, {});
	}

	/** A browser keeps sending a cookie that is no longer valid. Its user must still be able to sign in, as a guest. */
	async #senderOfCookie(token: string, verify: Verifier): Promise<Sender | undefined> {
		const { headers = {}, crossOrigin, mayBeLink, isCommand, hasNoKey } = this.#given;
		const trusted = crossOrigin?.allowsCredentials ? crossOrigin : undefined;
		// No link has an idempotency key. That in a mail must still reach a public command.
		if (!mayBeLink || (isCommand && !hasNoKey))
			rejectForged({ headers }, 'the gateway with a cookie', trusted);
		else if (isCommand && !isFromOwnPage({ headers }, trusted)) return undefined;
		if (!hasNoKey) return senderOfToken(token, verify, 'session cookie');
		const verified = token === '' ? undefined : await verify(token).catch(unavailable);
		return verified && senderOf(verified, {});
	}
}

async function senderOfToken(
	token: string,
	verify: Verifier,
	name = 'bearer token',
): Promise<Sender> {
	if (token === '') unauthenticated(`The request has no well-formed ${name}.`);
	const valid = await verify(token).catch(unavailable);
	const verified = valid ?? (await verify.expired?.(token).catch(unavailable));
	if (verified === undefined) unauthenticated(`The ${name} is invalid or has expired.`);
	return senderOf(verified, { hasExpired: valid === undefined });
}

async function senderOfKey(key: string, verify: Verifier): Promise<Sender> {
	const apiKey = createHash('sha256').update(key).digest('hex');
	const isKey = /^[\x21-\x7e]+$/.test(key) && key.length <= fixedLimits.apiKeyLength;
	const verified = isKey ? await verify.apiKey?.(apiKey).catch(unavailable) : undefined;
	if (verified === undefined) unauthenticated('The API key is invalid.');
	if (Number(verified.expiresAtMs) <= Date.now()) unauthenticated('The API key has expired.');
	return senderOf(verified, { apiKey });
}

function senderOf(
	{ expiresAtMs = Infinity, ...principal }: Verified,
	{ hasExpired = false, apiKey }: { readonly hasExpired?: boolean; readonly apiKey?: string },
): Sender {
	if (principal.tenant !== undefined && !isTenant(principal.tenant)) {
		unauthenticated(
			`The tenant of the credentials must be a string of 1 to ${tenantLengthMax} characters.`,
		);
	}
	return { principal, expiresAtMs, hasExpired, apiKey };
}

function unavailable(cause: unknown): never {
	const message = 'The credentials cannot be verified now.';
	throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
}
