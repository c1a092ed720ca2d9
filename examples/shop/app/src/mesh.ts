import { type MeshPolicy, mesh } from '@flotilla/mesh';

/** The calls that the services of the shop may make. */
const policy: MeshPolicy = mesh({
	domain: 'shop.internal',
	allow: [
		{ from: 'gateway', to: '*' },
		{ from: 'orders', to: 'products', operations: ['quote'], events: true },
		// The checkout is a saga, which acts for a customer after the request has ended.
		{ from: 'orders', to: 'products', operations: ['reserve', 'release'], vouches: true },
		{ from: 'orders', to: 'payments', operations: ['charge', 'refund'], vouches: true },
		{ from: 'orders', to: 'payments', operations: ['paid'], events: true },
		{ from: 'products', to: 'orders', events: true },
		{ from: 'payments', to: 'orders', events: true },
		{ from: 'payments', to: 'products', events: true },
		{ from: 'visits', to: 'products', operations: ['get'] },
		{ from: 'wallets', to: 'cards', operations: ['empty'] },
		{ from: 'wallets', to: 'payments', operations: ['credit', 'deposit'] },
		{ from: 'recommendations', to: 'orders', events: true },
		{ from: 'recommendations', to: 'products', operations: ['get'] },
	],
	split: { products: { stable: 95, next: 5 } },
});
export default policy;
