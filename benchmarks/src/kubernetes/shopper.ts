import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { Orders, Products, Users, Visits } from '@shop/contracts';
import { catalogue } from '@shop/products';
import { httpClient } from 'flotilla/client';
import { report } from '../scaling/commands.ts';
import { eventually } from './shell.ts';

const ROUND_MS = 1_000;
const SESSION_MS = 120_000;
const PERSON = { email: 'ada@example.com', password: 'analytical engine' };
const GOODS = catalogue.filter(({ priceMinor, onHand }) => priceMinor <= 20_000 && onHand >= 500);

/** A customer who calls every kind of process at a fixed rate, over kept connections and without retries. */
export class Shopper {
	readonly #options;
	/** The ids of the orders whose calls succeeded. */
	readonly #acknowledged = new Set<string>();
	#sent = 0;
	#session = { token: '', atMs: -Infinity };

	private constructor(baseUrl: string) {
		this.#options = { baseUrl, attemptsMax: 1, token: () => this.#session.token };
	}

	static async at(baseUrl: string): Promise<Shopper> {
		await httpClient(Users, { baseUrl }).register({ ...PERSON, name: 'Ada' });
		return new Shopper(baseUrl);
	}

	/** Shops while `work` runs, and reports the calls. */
	async during(
		step: string,
		work: () => Promise<unknown>,
		{ mayFail = false } = {},
	): Promise<void> {
		await this.#staySignedIn();
		const startMs = performance.now();
		const failures: string[] = [];
		const calls: Promise<number>[] = [];
		const timed = async (call: Promise<unknown>): Promise<number> => {
			const sentMs = performance.now();
			await call.catch((error) => failures.push(`${new Date().toISOString()} ${error}`));
			return Math.round(performance.now() - sentMs);
		};
		const done = work().then(() => true);
		do calls.push(...this.#round().map(timed));
		while (!(await Promise.race([done, setTimeout(ROUND_MS)])));
		const longestMs = Math.max(...(await Promise.all(calls)));
		const seconds = Math.round((performance.now() - startMs) / 1_000);
		report(
			{
				step,
				seconds,
				calls: calls.length,
				longestMs,
				failed: failures.length,
				first: failures.slice(0, 3),
			},
			mayFail || failures.length === 0,
		);
	}

	/** Reports whether each acknowledged order is confirmed, and whether orders and charges are doubled. */
	async checkOrders(charges?: () => Promise<readonly string[]>): Promise<void> {
		const confirmed = await eventually(() => this.#confirmedOrders());
		const acknowledged = this.#acknowledged;
		const lost = acknowledged.difference(confirmed).size;
		const charged = await charges?.();
		const isPaidOnce =
			charged === undefined || `${charged.toSorted()}` === `${[...confirmed].sort()}`;
		const sent = this.#sent;
		report(
			{
				step: 'check the orders',
				sent,
				acknowledged: acknowledged.size,
				confirmed: confirmed.size,
				charged: charged?.length,
				lost,
			},
			acknowledged.size > 0 && lost === 0 && confirmed.size <= sent && isPaidOnce,
		);
	}

	#round(): readonly Promise<unknown>[] {
		const { sku } = GOODS[this.#sent % GOODS.length] ?? assert.fail();
		return [
			this.#order(sku),
			httpClient(Products, this.#options).get({ sku }),
			httpClient(Visits, this.#options).countView({ sku }),
		];
	}

	async #order(sku: string): Promise<void> {
		this.#sent++;
		await this.#staySignedIn();
		const { id } = await httpClient(Orders, this.#options).place({ lines: [{ sku, quantity: 1 }] });
		this.#acknowledged.add(id);
	}

	async #staySignedIn(): Promise<void> {
		if (performance.now() - this.#session.atMs < SESSION_MS) return;
		this.#session.atMs = performance.now();
		const { baseUrl } = this.#options;
		this.#session.token = (await httpClient(Users, { baseUrl }).signIn(PERSON)).token;
	}

	/** Throws while an order is pending. */
	async #confirmedOrders(): Promise<ReadonlySet<string>> {
		await this.#staySignedIn();
		const confirmed = new Set<string>();
		let cursor: string | undefined;
		do {
			const page = await httpClient(Orders, this.#options).list({ limit: 100, cursor });
			for (const { id, status } of page.items) {
				assert.notEqual(status, 'pending', `The order ${id} stays pending.`);
				if (status === 'confirmed') confirmed.add(id);
			}
			cursor = page.nextCursor;
		} while (cursor !== undefined);
		return confirmed;
	}
}
