import type { TlsOptions } from 'flotilla/run';
import type { Identity } from './certificates.ts';

/** The TLS options of this process, which notify their users of each renewal. */
export class OwnTls {
	readonly #listeners = new Set<(renewed: TlsOptions) => void>();
	#current: TlsOptions;

	constructor(domain: string) {
		this.#current = {
			serverName: `spiffe://${domain}/`,
			onRenewal: (listener) => {
				this.#listeners.add(listener);
				return () => this.#listeners.delete(listener);
			},
		};
	}

	/** The same object until one of its PEM strings changes. */
	get current(): TlsOptions {
		return this.#current;
	}

	use({ certificate, privateKey }: Identity, authorities: readonly string[]): void {
		const authority = authorities.join('');
		if (certificate === this.#current.certificate && authority === this.#current.authority) return;
		this.#current = { ...this.#current, certificate, privateKey, authority };
		for (const listener of this.#listeners) listener(this.#current);
	}
}
