// Makes X.509 certificates (RFC 5280) in the form of SPIFFE's X509-SVID.
import {
	createPublicKey,
	generateKeyPairSync,
	hash,
	type KeyObject,
	randomBytes,
	sign,
	X509Certificate,
} from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { FlotillaError } from 'flotilla';
import { meshLimits } from '../limits.ts';

/** A certificate and its P-256 key, as PEM. */
export interface Identity {
	readonly certificate: string;
	readonly privateKey: string;
}

export interface Subject {
	/** As PEM. */
	readonly publicKey: string;
	readonly uris: readonly string[];
	readonly dnsNames: readonly string[];
	readonly nowMs: number;
	readonly lifeMs: number;
}

const AUTHORITY_MS = 10 * 365 * 86_400_000;
const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';

export function newPrivateKey(): string {
	const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
	return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

export function publicKeyOf(privateKey: string): string {
	return createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString();
}

/** Makes an authority that signs only leaves, for ten years. */
export function newAuthority(domain: string, nowMs: number): Identity {
	const privateKey = newPrivateKey();
	const names = { uris: [`spiffe://${domain}`], dnsNames: [] };
	const subject = { publicKey: publicKeyOf(privateKey), ...names, nowMs, lifeMs: AUTHORITY_MS };
	const certificate = signed(privateKey, subject, [
		critical(
			x509.id_ce_basicConstraints,
			new x509.BasicConstraints({ cA: true, pathLenConstraint: 0 }),
		),
		critical(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign)),
	]);
	return { certificate, privateKey };
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: the key is not a public key of P-256. */
export function signLeaf(authority: Identity, subject: Subject): string {
	return signed(authority.privateKey, subject, [
		critical(x509.id_ce_basicConstraints, new x509.BasicConstraints()),
		critical(x509.id_ce_keyUsage, new x509.KeyUsage(x509.KeyUsageFlags.digitalSignature)),
		extension(
			x509.id_ce_extKeyUsage,
			new x509.ExtendedKeyUsage([x509.id_kp_serverAuth, x509.id_kp_clientAuth]),
		),
	]);
}

/** The name of an authority in reports. */
export function authorityId(certificate: string): string {
	return hash('sha256', certificate.trim()).slice(0, 16);
}

function signed(privateKey: string, subject: Subject, usage: readonly x509.Extension[]): string {
	const { nowMs, lifeMs } = subject;
	const key = checkedKey(subject.publicKey);
	const ownId = keyId(key);
	const issuerId = keyId(derOf(createPublicKey(privateKey)));
	const signature = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
	const names = [
		...subject.uris.map((uri) => new x509.GeneralName({ uniformResourceIdentifier: uri })),
		...subject.dnsNames.map((dNSName) => new x509.GeneralName({ dNSName })),
	];
	const keyIdentifier = new x509.KeyIdentifier(new Uint8Array(issuerId));
	const tbsCertificate = new x509.TBSCertificate({
		version: x509.Version.v3,
		// The first byte keeps the number positive and its encoding minimal.
		serialNumber: Uint8Array.of(1, ...randomBytes(16)).buffer,
		signature,
		issuer: nameOf(issuerId),
		subject: nameOf(ownId),
		validity: new x509.Validity({
			notBefore: new Date(nowMs - meshLimits.clockSkewMs),
			notAfter: new Date(nowMs + lifeMs),
		}),
		subjectPublicKeyInfo: AsnConvert.parse(key, x509.SubjectPublicKeyInfo),
		extensions: new x509.Extensions([
			...usage,
			extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names)),
			extension(
				x509.id_ce_subjectKeyIdentifier,
				new x509.SubjectKeyIdentifier(new Uint8Array(ownId)),
			),
			extension(
				x509.id_ce_authorityKeyIdentifier,
				new x509.AuthorityKeyIdentifier({ keyIdentifier }),
			),
		]),
	});
	const proof = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), privateKey);
	const signatureValue = new Uint8Array(proof).buffer;
	const whole = new x509.Certificate({
		tbsCertificate,
		signatureAlgorithm: signature,
		signatureValue,
	});
	return new X509Certificate(Buffer.from(AsnConvert.serialize(whole))).toString();
}

function checkedKey(pem: string): Uint8Array {
	try {
		const key = createPublicKey(pem);
		if (key.asymmetricKeyDetails?.namedCurve === 'prime256v1') return derOf(key);
	} catch {
		// It is treated like a key of another kind.
	}
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', 'The public key must be of P-256, as PEM.');
}

function derOf(key: KeyObject): Uint8Array {
	return new Uint8Array(key.export({ type: 'spki', format: 'der' }));
}

function keyId(key: Uint8Array): Buffer {
	return hash('sha256', key, 'buffer').subarray(0, 20);
}

/** Names a certificate after its key, so that two authorities never have the same name. */
function nameOf(id: Buffer): x509.Name {
	const value = new x509.AttributeValue({ utf8String: `Flotilla ${id.toString('hex')}` });
	const name = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
	return new x509.Name([new x509.RelativeDistinguishedName([name])]);
}

function extension(extnID: string, value: object): x509.Extension {
	return new x509.Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function critical(id: string, value: object): x509.Extension {
	return Object.assign(extension(id, value), { critical: true });
}
