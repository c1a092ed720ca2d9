import { sign, verify, X509Certificate } from 'node:crypto';
import type { Principal } from 'flotilla';
import { meshLimits } from '../limits.ts';
import { gatewayName } from '../policy/policy.ts';
import type { Identity } from './certificates.ts';
import type { Leaf, TrustStore } from './trust-store.ts';

const TYPE = 'flotilla-principal+jwt';
const TOKEN_LENGTH = 16_384;
/** The gateway uses a token for so long, so that the calls below it have the rest. */
const REUSE_MS = 10_000;
const dsaEncoding = 'ieee-p1363';

interface Verified {
	readonly principal: string;
	readonly expiresAtMs: number;
	readonly signer: Leaf;
}

/**
 * Signs and verifies principals: a JWS with ES256 (RFC 7515) that carries the certificate of the gateway. Both run inside a
 * call, so they are synchronous and remember their results.
 */
export class PrincipalTokens {
	readonly #trust: TrustStore;
	readonly #signed = new Map<
		string,
		{ readonly token: string; readonly atMs: number; readonly by: Identity }
	>();
	readonly #verified = new Map<string, Verified>();

	constructor(trust: TrustStore) {
		this.#trust = trust;
	}

	sign(principal: Principal, by: Identity, nowMs: number): string {
		const text = textOf(principal);
		const known = this.#signed.get(text);
		if (known?.by === by && Math.abs(nowMs - known.atMs) < REUSE_MS) return known.token;
		const header = {
			alg: 'ES256',
			typ: TYPE,
			x5c: [by.certificate.replace(/-----.*-----|\s/g, '')],
		};
		const payload = { principal, exp: Math.floor((nowMs + meshLimits.principalTokenMs) / 1_000) };
		const content = `${encode(header)}.${encode(payload)}`;
		const signature = sign('sha256', Buffer.from(content), { key: by.privateKey, dsaEncoding });
		const token = `${content}.${signature.toString('base64url')}`;
		remember(this.#signed, text, { token, atMs: nowMs, by });
		return token;
	}

	/** Whether a gateway has signed exactly this principal, less than a minute ago. */
	proves(token: string, principal: Principal, nowMs: number): boolean {
		const verified = this.#verified.get(token) ?? this.#verify(token);
		if (verified === undefined || nowMs >= verified.expiresAtMs) return false;
		return verified.principal === textOf(principal) && verified.signer.lapse() === undefined;
	}

	#verify(token: string): Verified | undefined {
		if (token.length > TOKEN_LENGTH) return undefined;
		const [header = '', payload = '', signature = ''] = token.split('.');
		try {
			const { typ, x5c } = decode(header) as { typ: unknown; x5c: unknown[] };
			const certificate = new X509Certificate(Buffer.from(String(x5c[0]), 'base64'));
			const signer = this.#trust.identify(certificate.toString());
			if (typ !== TYPE || !signer.services.includes(gatewayName)) return undefined;
			const key = { key: certificate.publicKey, dsaEncoding } as const;
			const content = Buffer.from(`${header}.${payload}`);
			if (!verify('sha256', content, key, Buffer.from(signature, 'base64url'))) return undefined;
			const { principal, exp } = decode(payload) as { principal: Principal; exp: number };
			const verified = { principal: textOf(principal), expiresAtMs: exp * 1_000 || 0, signer };
			remember(this.#verified, token, verified);
			return verified;
		} catch {
			// The token comes from another process, and can be any text.
			return undefined;
		}
	}
}

function textOf({ issuer, subject, tenant, scopes }: Principal): string {
	return JSON.stringify([issuer, subject, tenant, scopes]);
}

function encode(value: object): string {
	return Buffer.from(JSON.stringify(value)).toString('base64url');
}

function decode(part: string): unknown {
	return JSON.parse(Buffer.from(part, 'base64url').toString());
}

function remember<Value>(known: Map<string, Value>, key: string, value: Value): void {
	if (known.size >= meshLimits.principalTokens) known.clear();
	known.set(key, value);
}
