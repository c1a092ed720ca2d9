import { externalApi } from '@flotilla/gateway/external';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { Bank } from './testing-billing.ts';

const order = { input: z.object({ order: z.string() }), auth: 'public' } as const;

export const Till = contract('till', { version: 1, commands: { book: order } });

/** Each command but `book` has an order booked once, in its own way. */
export const Shop = contract('shop', {
	version: 1,
	commands: {
		byJobOfApi: order,
		byJob: order,
		byJobOfTill: order,
		byStep: order,
		byStepOfTill: order,
		book: order,
	},
});

export const ways = ['byJobOfApi', 'byJob', 'byJobOfTill', 'byStep', 'byStepOfTill'] as const;

/** @param booked Runs after each response of the bank to a handler. */
export function tillApp(booked: (rate: number) => void = () => {}) {
	const till = service(Till, { needs: { bank: Bank }, migrations: [] }, ({ call }) => ({
		commands: { book: async (input) => booked((await call.bank.book(input)).rate) },
	}));
	const needs = { bank: Bank, till: Till, shop: Shop };
	const shop = service(Shop, { needs, migrations: [] }, ({ call, tx, saga }) => {
		const book = async (input: { order: string }) => booked((await call.bank.book(input)).rate);
		return {
			commands: {
				book,
				byJobOfApi: (input) => tx((t) => t.enqueue.bank.book(input)),
				byJob: (input) => tx((t) => t.enqueue.shop.book(input)),
				byJobOfTill: (input) => tx((t) => t.enqueue.till.book(input)),
				byStep: (input) => saga((s) => s.step('book', () => book(input))),
				byStepOfTill: (input) => saga((s) => s.step('book', () => call.till.book(input))),
			},
		};
	});
	return app('shop', [shop, till, externalApi(Bank)]);
}

export default tillApp();
