/** The times in which a drill has made something unavailable: the database, a gateway, an instance of a service. */
export class Outages {
	readonly #outages: { readonly of: string; readonly fromMs: number; untilMs: number }[] = [];

	/** Begins an outage, which lasts until its disposal. */
	begin(of: string): Disposable {
		const outage = { of, fromMs: performance.now(), untilMs: Number.POSITIVE_INFINITY };
		this.#outages.push(outage);
		return {
			[Symbol.dispose]: () => {
				outage.untilMs = performance.now();
			},
		};
	}

	/** How long its last outage lasted, and when it ended. */
	last(name: string): { readonly lengthMs: number; readonly untilMs: number } | undefined {
		const outage = this.#outages.findLast(({ of }) => of === name);
		return outage && { lengthMs: outage.untilMs - outage.fromMs, untilMs: outage.untilMs };
	}

	/** Whether it was unavailable at some moment between `sinceMs` and now. */
	wasUnavailable(name: string, sinceMs: number): boolean {
		return this.#outages.some(({ of, untilMs }) => of === name && sinceMs <= untilMs);
	}
}
