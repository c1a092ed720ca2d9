import type { Signing } from '@flotilla/protocols';
import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Cryptography, PrivateKey, PublicKey } from '../../host/cryptography.ts';
import { joined, utf8 } from '../consensus/bytes.ts';
import type { StateMachineSettings } from './definition.ts';

const signatureBytes = 64;
const headBytesMax = 200;
const decoder = new TextDecoder();

/** Each process is two parties of PBFT under one key: the member `a`, and its client `a/client`. */
export function clientOf(member: string): string {
	return `${member}/client`;
}

export function memberOf(party: string): string {
	return party.split('/', 1)[0] as string;
}

/** A message between two parties. */
export interface PartyMessage {
	readonly from: string;
	readonly to: string;
	readonly message: Uint8Array;
}

/** Signs and verifies for one group. The token of the port proves nothing, since liars know it too. */
export class Keyring implements Signing {
	/** The sorted members, each as `name~publicKey`. */
	readonly founders: readonly string[];
	readonly #crypto: Cryptography;
	readonly #member: string;
	readonly #keys = new Map<string, PublicKey>();
	readonly #privateKey: PrivateKey;
	/** Begins all that is signed, so that no signature counts in another group. */
	readonly #origin: string;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the private key is not that of the member. */
	constructor(
		group: string,
		{ member, members, privateKey, crypto }: StateMachineSettings & { crypto: Cryptography },
	) {
		for (const [name, { publicKey: x }] of Object.entries(members)) {
			this.#keys.set(name, { kty: 'OKP', crv: 'Ed25519', x });
		}
		this.founders = [...this.#keys].map(([name, { x }]) => `${name}~${x}`).sort();
		this.#crypto = crypto;
		this.#member = member;
		this.#privateKey = { ...(this.#keys.get(member) as PublicKey), d: privateKey };
		this.#origin = this.digest(utf8(`${group} ${this.founders}`)).slice(0, 32);
		if (this.#hasOwnKey()) return;
		const message = `The private key of ${group} does not match the public key of the member ${member}.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}

	sign(statement: Uint8Array): Uint8Array {
		return this.#crypto.sign(this.#privateKey, joined([utf8(`${this.#origin}\n`), statement]));
	}

	verify(signer: string, statement: Uint8Array, signature: Uint8Array): boolean {
		return this.#hasSigned(signer, joined([utf8(`${this.#origin}\n`), statement]), signature);
	}

	digest(data: Uint8Array): string {
		return hex(this.#crypto.digest(data));
	}

	seal({ from, to, message }: PartyMessage): Uint8Array {
		const signed = joined([utf8(`${this.#origin} ${from} ${to}\n`), message]);
		return joined([signed, this.#crypto.sign(this.#privateKey, signed)]);
	}

	/** Returns `undefined` unless the sender has sealed the body for this member of this group. */
	open(body: Uint8Array): PartyMessage | undefined {
		const signed = body.subarray(0, -signatureBytes);
		const end = Math.max(0, signed.subarray(0, headBytesMax).indexOf(10));
		const [origin, from = '', to = ''] = decoder.decode(signed.subarray(0, end)).split(' ');
		if (origin !== this.#origin || memberOf(to) !== this.#member) return undefined;
		if (!this.#hasSigned(from, signed, body.subarray(-signatureBytes))) return undefined;
		return { from, to, message: signed.slice(end + 1) };
	}

	#hasSigned(party: string, data: Uint8Array, signature: Uint8Array): boolean {
		const key = this.#keys.get(memberOf(party));
		return key !== undefined && this.#crypto.verify(key, data, signature);
	}

	#hasOwnKey(): boolean {
		try {
			return this.verify(this.#member, utf8(''), this.sign(utf8('')));
		} catch {
			return false;
		}
	}
}
