import { Orders, Payments, Products, Users, Visits, Wallets } from '@shop/contracts';
import { causalSession, httpClient } from 'flotilla/client';
import { beginSession, endSession, session, subjectOf } from '../account/session.ts';
import { checkPresence } from './presence.ts';

/** Remembers what this browser has seen, so that any instance shows the order that was just placed. */
const sessionFetch = causalSession({ storage: localStorage });

export const users = httpClient(Users, { fetch: observedFetch });
export const products = httpClient(Products, { fetch: observedFetch });
export const payments = httpClient(Payments, { fetch: observedFetch });
export const views = httpClient(Visits, { fetch: observedFetch, attemptsMax: 1 });
/** For the public queries of orders, which must not wait for a session. */
export const sales = httpClient(Orders, { fetch: observedFetch });

const asCustomer = { fetch: renewingFetch, token: () => session.peek()?.token ?? nextToken() };
export const orders = httpClient(Orders, asCustomer);
export const baskets = httpClient(Visits, asCustomer);
export const wallets = httpClient(Wallets, asCustomer);

/** Returns the next token of the session. Ends the session in this browser if it has ended in the shop. */
async function nextToken(): Promise<string | undefined> {
	const current = session.peek();
	if (current === undefined) return undefined;
	const { token } = await users.renew({});
	// The customer may have signed out in the meantime.
	if (session.peek()?.email !== current.email) return undefined;
	// Another page of this origin, such as /docs, may have signed somebody else in.
	if (token === undefined || (current.subject && current.subject !== subjectOf(token))) {
		endSession({ hasExpired: true });
		return undefined;
	}
	beginSession(current.email, token);
	return token;
}

/** Calls `fetch`, and again with the next token when the last one has expired. */
async function renewingFetch(url: string, init: RequestInit): Promise<Response> {
	const response = await observedFetch(url, init);
	const token = response.status === 401 ? await nextToken() : undefined;
	if (token === undefined) return response;
	const headers = new Headers(init.headers);
	headers.set('authorization', `Bearer ${token}`);
	return observedFetch(url, { ...init, headers });
}

/** Calls `fetch`, and detects an unreachable shop. */
async function observedFetch(url: string, init: RequestInit): Promise<Response> {
	try {
		const response = await sessionFetch(url, init);
		if (response.status >= 502 && response.status <= 504) void checkPresence();
		return response;
	} catch (error) {
		if (!init.signal?.aborted) void checkPresence();
		throw error;
	}
}
