import { type MeshPolicy, mesh } from '@flotilla/mesh';
import shop from '../../../examples/shop/app/src/mesh.ts';

/** The rules of the shop, with the mailer and without the service in Python, which has one instance. */
const policy: MeshPolicy = mesh({
	domain: shop.domain,
	allow: [
		...shop.allow.filter(({ from }) => from !== 'recommendations'),
		{ from: 'mailer', to: 'orders', operations: ['get'], events: true, vouches: true },
		{ from: 'mailer', to: 'users', operations: ['get'], vouches: true },
		{ from: 'mailer', to: 'payments', operations: ['paid'], vouches: true },
		{ from: 'mailer', to: 'payments', operations: ['ledger'] },
	],
});
export default policy;
