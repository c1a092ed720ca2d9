import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type OpenShop, openShop } from '@shop/app';
import { GiftCards, Orders, Users, Visits } from '@shop/contracts';
import { type HttpClient, httpClient } from 'flotilla/client';
import type { Page } from 'playwright-core';

/** The real shop on SQLite, with a temporary data directory. */
export interface TestedShop extends AsyncDisposable {
	readonly url: string;
	readonly operatorToken: string;
	/** Closes the shop, as SIGTERM does. */
	close(): Promise<void>;
	/** Opens the shop again with the same data and address. */
	reopen(): Promise<void>;
}

export interface Person {
	readonly name: string;
	readonly email: string;
	readonly password: string;
}

export async function openTestedShop(): Promise<TestedShop> {
	const data = await mkdtemp(join(tmpdir(), 'storefront-'));
	const open = (port: number): Promise<OpenShop> =>
		// All tests of a suite come from one address.
		openShop({ port, dataDir: data, logLevel: 'error', requestsPerMinute: 12_000 });
	let shop: OpenShop | undefined = await open(0);
	const { url, operator } = shop;
	const close = async (): Promise<void> => {
		await shop?.[Symbol.asyncDispose]();
		shop = undefined;
	};
	return {
		url,
		operatorToken: operator.token,
		close,
		reopen: async () => {
			shop = await open(Number(new URL(url).port));
		},
		async [Symbol.asyncDispose]() {
			await close();
			await rm(data, { recursive: true, force: true });
		},
	};
}

let people = 0;

/** Makes a new person without an account. */
export function somebody(): Person {
	// As long as real addresses get, and without a place to break it.
	const email = `augusta.ada.king.countess.of.lovelace.${++people}@example.com`;
	return { name: 'Ada Lovelace', email, password: 'analytical engine' };
}

/** Registers a person directly, without the page. */
export async function registered(url: string): Promise<Person> {
	const person = somebody();
	await httpClient(Users, { baseUrl: url }).register(person);
	return person;
}

async function signedIn(url: string, { email, password }: Person) {
	const { token } = await httpClient(Users, { baseUrl: url }).signIn({ email, password });
	return { baseUrl: url, token: () => token };
}

/** Returns a client for the orders of a person, like another device. */
export async function ordersOf(url: string, person: Person): Promise<HttpClient<typeof Orders>> {
	return httpClient(Orders, await signedIn(url, person));
}

/** Returns a client for the basket of a person, like another device. */
export async function basketOf(url: string, person: Person): Promise<HttpClient<typeof Visits>> {
	return httpClient(Visits, await signedIn(url, person));
}

/** Returns the code of a new gift card. */
export async function giftCard(shop: TestedShop, amountMinor: number): Promise<string> {
	const cards = httpClient(GiftCards, { baseUrl: shop.url, token: () => shop.operatorToken });
	return (await cards.issue({ amountMinor })).code;
}

/** The actions of a customer with a mouse. */
export class Visit {
	readonly page: Page;

	constructor(page: Page) {
		this.page = page;
	}

	heading(name: string | RegExp): Promise<void> {
		return this.page.getByRole('heading', { level: 1, name, exact: true }).waitFor();
	}

	link(name: string): Promise<void> {
		return this.page.getByRole('link', { name, exact: true }).click();
	}

	press(name: string): Promise<void> {
		return this.page.getByRole('button', { name, exact: true }).click();
	}

	/** Waits until the page shows this text. */
	sees(text: string | RegExp): Promise<void> {
		return this.page.getByText(text).first().waitFor();
	}

	async signUp({ name, email, password }: Person): Promise<void> {
		await this.page.getByLabel('Name').fill(name);
		await this.page.getByLabel('Email').fill(email);
		await this.page.getByLabel('Password').fill(password);
		await this.press('Create account');
	}

	async signIn({ email, password }: Person): Promise<void> {
		await this.page.getByLabel('Email').fill(email);
		await this.page.getByLabel('Password').fill(password);
		await this.press('Sign in');
	}

	async signOut(): Promise<void> {
		await this.link('Orders');
		await this.press('Sign out');
		await this.page.getByRole('link', { name: 'Sign in' }).waitFor();
	}

	/** Opens a product and puts it into the basket. */
	async putIntoBasket(sku: string, quantity = 1): Promise<void> {
		await this.page.goto(new URL(`/products/${sku}`, this.page.url()).href);
		for (let added = 1; added <= quantity; added++) {
			await this.press('Add to basket');
			await this.sees(new RegExp(`: ${added} in your basket\\.$`));
		}
	}

	/** Orders the basket, and waits until the page of the order shows this status. */
	async order(verdict: string): Promise<void> {
		await this.page.goto(new URL('/basket', this.page.url()).href);
		await this.press('Place order');
		await this.heading(/^Order /);
		await this.page.getByText(verdict, { exact: true }).waitFor();
	}

	/** Opens the page for signing in, and signs in. */
	async comesAs(person: Person): Promise<void> {
		await this.page.goto(new URL('/sign-in', this.page.url()).href);
		await this.signIn(person);
		await this.heading('All products');
	}
}
