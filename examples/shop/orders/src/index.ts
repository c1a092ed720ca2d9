export { byCustomer } from './by-customer.ts';
export { migrations } from './migrations.ts';
export { sales } from './sales.ts';
export { type OrdersOptions, orders } from './service.ts';
export { type CheckoutResult, isFinal, statusAfter, type Verdict } from './status.ts';
