/** The client of a payment provider. */
export class Provider {
	async charge(id: string, key: string): Promise<boolean> {
		return await this.#post(`charges/${id}`, key);
	}

	async refund(id: string, key: string): Promise<boolean> {
		return await this.#post(`refunds/${id}`, key);
	}

	/** Returns whether the provider has accepted the request. */
	async #post(path: string, key: string): Promise<boolean> {
		const headers = { 'idempotency-key': key };
		const { ok } = await fetch(`https://pay.example/${path}`, { method: 'POST', headers });
		return ok;
	}
}
