import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { FlotillaError, isFlotillaError, type Principal } from 'flotilla';
import { identityOf, isTenant, tenantLengthMax } from 'flotilla/internal';
import { type CrossOrigin, isFromOwnPage, rejectForged } from '../cross-origin.ts';
import { unauthenticated } from '../rejections.ts';
import { digestOfKey, hasExpired } from './api-keys.ts';
import type { TokenSources } from './token-sources.ts';
import type { Verified, Verifier } from './verifier.ts';
import { NamingRequest, type RequestParts } from './verifier-request.ts';

/** The credentials of a request, as its protocol transports them. */
interface Given extends RequestParts {
	/** Where `headers` may have a token. */
	readonly tokens?: TokenSources;
	/** Whether its method is that of a link, with which browsers name no origin. */
	readonly mayBeLink?: boolean;
	readonly isCommand?: boolean;
	/** Whether it is known to need no credentials. */
	readonly isPublic?: boolean;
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
	 * @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`, `FLOTILLA_ORIGIN_NOT_ALLOWED`; `FLOTILLA_UNAVAILABLE`: the verifier failed;
	 *   `FLOTILLA_FORBIDDEN`, `FLOTILLA_REQUEST_MALFORMED`: it names an organization that is not the sender's, or an invalid one.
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
			return (
				isFlotillaError(error, 'FLOTILLA_UNAUTHENTICATED') ||
				isFlotillaError(error, 'FLOTILLA_FORBIDDEN')
			);
		}
	}

	async #verified(verify: Verifier | undefined): Promise<Sender | undefined> {
		// A gateway without a verifier knows no principals, whatever a proxy adds to the request.
		if (verify === undefined) return undefined;
		const request = new NamingRequest(this.#given, verify.organizations);
		const sender = await this.#authenticated(verify, request);
		if (sender === undefined || request.organization === undefined) return sender;
		const tenant = await request.namedTenant().catch(unavailable);
		if (tenant !== undefined && tenant === sender.principal.tenant) return sender;
		// On the subdomain of an organization, a stranger must still be able to sign out, or to accept an invitation.
		if (this.#given.isPublic && this.#given.hasNoKey) return undefined;
		// An unknown organization gets the same response, so that nobody can list the customers.
		const message = 'The caller does not belong to the organization that the request names.';
		throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
	}

	#authenticated(
		verify: Verifier,
		request: NamingRequest,
	): Sender | undefined | Promise<Sender | undefined> {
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
		if (hasToken) return senderOfToken(token, { verify, request });
		if (hasKey) return senderOfKey(apiKey, { verify, request });
		// Browsers send cookies unasked, so every other credential comes first.
		const cookie = tokens?.inCookies(headers);
		if (cookie !== undefined) return this.#senderOfCookie(cookie, { verify, request });
		const principal = verify.guest?.(request);
		return principal && senderOf(principal, {});
	}

	/** A browser keeps sending a cookie that is no longer valid. Its user must still be able to sign in, as a guest. */
	async #senderOfCookie(
		token: string,
		{ verify, request }: Verification,
	): Promise<Sender | undefined> {
		const { headers = {}, crossOrigin, mayBeLink, isCommand, hasNoKey } = this.#given;
		const trusted = crossOrigin?.allowsCredentials ? crossOrigin : undefined;
		// No link has an idempotency key. That in a mail must still reach a public command.
		if (!mayBeLink || (isCommand && !hasNoKey))
			rejectForged({ headers }, 'the gateway with a cookie', trusted);
		else if (isCommand && !isFromOwnPage({ headers }, trusted)) return undefined;
		if (!hasNoKey) return senderOfToken(token, { verify, request }, 'session cookie');
		const verified = token === '' ? undefined : await verify(token, request).catch(unavailable);
		return verified && senderOf(verified, {});
	}
}

interface Verification {
	readonly verify: Verifier;
	readonly request: NamingRequest;
}

async function senderOfToken(
	token: string,
	{ verify, request }: Verification,
	name = 'bearer token',
): Promise<Sender> {
	if (token === '') unauthenticated(`The request has no well-formed ${name}.`);
	const valid = await verify(token, request).catch(unavailable);
	const verified = valid ?? (await verify.expired?.(token, request).catch(unavailable));
	if (verified === undefined) unauthenticated(`The ${name} is invalid or has expired.`);
	return senderOf(verified, { hasExpired: valid === undefined });
}

async function senderOfKey(key: string, { verify, request }: Verification): Promise<Sender> {
	const apiKey = digestOfKey(key);
	if (apiKey === undefined) unauthenticated('The API key is invalid.');
	const verified = await verify.apiKey?.(apiKey, request).catch(unavailable);
	if (verified === undefined) unauthenticated('The API key is invalid.');
	if (hasExpired(verified)) unauthenticated('The API key has expired.');
	return senderOf(verified, { apiKey });
}

function senderOf(
	{ expiresAtMs = Infinity, apiKeyDigest, ...principal }: Verified,
	{
		hasExpired = false,
		apiKey = apiKeyDigest,
	}: { readonly hasExpired?: boolean; readonly apiKey?: string | undefined },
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
