import { createHash } from 'node:crypto';
import { meshLimits } from '../limits.ts';
import type { Packed } from './messages.ts';
import { resourceMakers, type World } from './resources.ts';

export interface DiscoveryRequest {
	readonly typeUrl?: string;
	readonly names: readonly string[];
	readonly version?: string;
	readonly nonce?: string;
	readonly error?: { readonly message?: string };
}

export interface DiscoveryResponse {
	readonly typeUrl: string;
	readonly resources: readonly Packed[];
	readonly version: string;
	readonly nonce: string;
}

/** One xDS stream in the variant "state of the world", without I/O. */
export class Subscriptions {
	/** All by type. */
	readonly #names = new Map<string, readonly string[]>();
	readonly #sent = new Map<string, string>();
	readonly #nacks = new Map<string, string>();
	#lastNonce = 0;

	/** The reason why the client rejects a resource. */
	get nack(): string | undefined {
		return this.#nacks.values().next().value;
	}

	take({ typeUrl = '', names, version, error }: DiscoveryRequest): void {
		if (!resourceMakers.has(typeUrl)) return;
		this.#names.set(typeUrl, [...new Set(names)].sort());
		if (names.length === 0) this.#sent.delete(typeUrl);
		if (error !== undefined) {
			this.#nacks.set(
				typeUrl,
				`${typeUrl.split('.').at(-1)}: ${error.message}`.slice(0, meshLimits.nackLength),
			);
		} else if (names.length === 0 || version === this.#sent.get(typeUrl))
			this.#nacks.delete(typeUrl);
	}

	/** The types whose content has changed. Rejected content is not resent, because the client would reject it again. */
	*responses(world: World): Generator<DiscoveryResponse> {
		for (const [typeUrl, make] of resourceMakers) {
			const resources = this.#names.get(typeUrl)?.map((name) => make(name, world)) ?? [];
			const digest = resources.reduce(
				(hash, { value }) => hash.update(value),
				createHash('sha256'),
			);
			const version = digest.digest('hex').slice(0, 16);
			if (resources.length === 0 || version === this.#sent.get(typeUrl)) continue;
			this.#sent.set(typeUrl, version);
			yield { typeUrl, resources, version, nonce: String(++this.#lastNonce) };
		}
	}
}
