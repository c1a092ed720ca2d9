import { Orders, Payments, Products } from '@shop/contracts';
import type { Environment, Implementation } from 'flotilla';

/** The service needs itself, because it sends itself a job. */
export const needs = { orders: Orders, products: Products, payments: Payments };

export type OrdersEnvironment = Environment<typeof Orders, typeof needs>;
export type Handlers = Implementation<typeof Orders, typeof needs>;
