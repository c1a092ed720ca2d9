import { X509Certificate } from 'node:crypto';
import { FlotillaError } from 'flotilla';
import type { Clock } from 'flotilla/engine';
import { alternativeNames, type CertifiedProcess } from 'flotilla/internal';
import { meshLimits } from '../limits.ts';
import { ServiceName } from '../policy/schemas.ts';
import { authorityId } from './certificates.ts';

/** A verified certificate of a process. */
export interface Leaf extends CertifiedProcess {
	/** The last part of its URI. */
	readonly name: string;
	/** The id of the authority that signed it. */
	readonly authority: string;
	readonly issuedAtMs: number;
	readonly expiresAtMs: number;
}

/** The authorities that a process trusts: one, or two while one replaces the other. */
export class TrustStore {
	readonly #domain: string;
	readonly #clock: Pick<Clock, 'wallMs'>;
	#authorities = new Map<string, X509Certificate>();

	constructor(domain: string, clock: Pick<Clock, 'wallMs'>) {
		this.#domain = domain;
		this.#clock = clock;
	}

	/** Leaves of other authorities lapse, also those that were identified before. */
	trustOnly(certificates: readonly string[]): void {
		this.#authorities = new Map(
			certificates.map((one) => [authorityId(one), new X509Certificate(one)]),
		);
	}

	/** @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED`, `FLOTILLA_IDENTITY_EXPIRED` */
	identify(pem: string | undefined): Leaf {
		if (pem === undefined) throw rejected('it is missing');
		const certificate = new X509Certificate(pem);
		const [authority] =
			[...this.#authorities].find(([, one]) => certificate.verify(one.publicKey)) ?? [];
		if (authority === undefined || certificate.ca)
			throw rejected('it is no leaf of a trusted authority');
		const validFromMs = certificate.validFromDate.getTime();
		if (this.#clock.wallMs() < validFromMs)
			throw rejected('it is not valid yet, so a clock is wrong');
		const leaf: Leaf = {
			...namesOf(certificate, this.#domain),
			authority,
			issuedAtMs: validFromMs + meshLimits.clockSkewMs,
			expiresAtMs: certificate.validToDate.getTime(),
			lapse: () => this.#lapseOf(leaf),
		};
		const lapse = leaf.lapse();
		if (lapse !== undefined) throw lapse;
		return leaf;
	}

	#lapseOf({ uri, authority, expiresAtMs }: Leaf): FlotillaError | undefined {
		if (!this.#authorities.has(authority)) return rejected(`the authority of ${uri} was replaced`);
		if (this.#clock.wallMs() < expiresAtMs) return undefined;
		const message = `The certificate of ${uri} expired at ${new Date(expiresAtMs).toISOString()}.`;
		return new FlotillaError('FLOTILLA_IDENTITY_EXPIRED', message, { details: { process: uri } });
	}
}

/** Whether half of the life of a certificate has passed. */
export function isDue(
	{ issuedAtMs, expiresAtMs }: Pick<Leaf, 'issuedAtMs' | 'expiresAtMs'>,
	nowMs: number,
): boolean {
	return nowMs >= (issuedAtMs + expiresAtMs) / 2;
}

function namesOf(
	certificate: X509Certificate,
	domain: string,
): Pick<Leaf, 'uri' | 'name' | 'services'> {
	const names = alternativeNames(certificate.subjectAltName);
	const uris = names.filter((name) => name.startsWith('URI:'));
	if (uris.length !== 1) throw rejected(`it has ${uris.length} URIs instead of one`);
	const uri = uris.join().slice('URI:'.length);
	const root = `spiffe://${domain}/`;
	if (!uri.startsWith(root)) throw rejected(`${uri} is outside of ${domain}`);
	const services = names
		.filter((name) => !uris.includes(name))
		.map((name) => {
			const service = name.slice('DNS:'.length, name.indexOf('.'));
			if (name === `DNS:${service}.${domain}` && ServiceName.safeParse(service).success)
				return service;
			throw rejected(`${name} is outside of ${domain}`);
		});
	return { uri, name: uri.slice(root.length), services };
}

function rejected(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_UNAUTHENTICATED', `A certificate was rejected: ${reason}.`);
}
