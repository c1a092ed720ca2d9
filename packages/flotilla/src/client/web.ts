/** The functions that the client needs from its runtime: a browser, a worker, Node, Deno or Bun. */
export interface Web {
	/** The origin of the page: `https://shop.example`; `undefined` outside a page. */
	readonly origin: string | undefined;
	fetch(url: string, init: RequestInit): Promise<Response>;
	/** @returns A function that cancels the timer. */
	setTimer(afterMs: number, fire: () => void): () => void;
	/** A random number, 0 inclusive to 1 exclusive; for backoff, not for secrets. */
	random(): number;
	/** A random unique name: 32 hexadecimal digits. */
	uniqueName(): string;
}

/** The real runtime. */
export const web: Web = {
	get origin() {
		return (globalThis as { location?: { readonly origin: string } }).location?.origin;
	},
	fetch: (url, init) => globalThis.fetch(url, init),
	setTimer(afterMs, fire) {
		const timer = setTimeout(fire, afterMs);
		return () => clearTimeout(timer);
	},
	random: () => Math.random(),
	// `crypto.randomUUID` is missing on pages that were loaded over plain HTTP.
	uniqueName: () =>
		Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) =>
			byte.toString(16).padStart(2, '0'),
		).join(''),
};
