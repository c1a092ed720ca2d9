/** The times in which a drill has made something unavailable: the database, a gateway, an instance of a service. */
export class Outages {
	readonly #outages: { readonly of: string; untilMs: number }[] = [];

	/** Begins an outage, which lasts until its disposal. */
	begin(of: string): Disposable {
		const outage = { of, untilMs: Number.POSITIVE_INFINITY };
		this.#outages.push(outage);
		return {
			[Symbol.dispose]: () => {
				outage.untilMs = performance.now();
			},
		};
	}

	/** Whether it was unavailable at some moment between `sinceMs` and now. */
	wasUnavailable(name: string, sinceMs: number): boolean {
		return this.#outages.some(({ of, untilMs }) => of === name && sinceMs <= untilMs);
	}
}
