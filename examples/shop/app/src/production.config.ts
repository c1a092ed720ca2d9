import type { Config } from '@flotilla/server';
import fleet from './fleet.config.ts';
import policy from './mesh.ts';

/** An idle process uses a hundredth of a core. */
const requestedCores = 0.1;

/** The shop on PostgreSQL, which FLOTILLA_DATABASE names: for `flotilla up`, `deploy` and `capacity`. */
export default {
	...fleet,
	app: './app.ts',
	// The pods of the cluster's Gateway. FLOTILLA_TRUSTED_PROXIES overrides it; narrow it to your subnet.
	trustedProxies: ['10.0.0.0/8'],
	// Compose cannot join a mesh, and needs SHOP_MESH=off.
	mesh:
		process.env.SHOP_MESH === 'off' ? {} : { policy: { ...policy, external: ['recommendations'] } },
	processes: {
		gateway: { serve: [], instances: [2, 10], requestedCores },
		orders: {
			serve: ['orders'],
			instances: [2, 20],
			busy: 0.6,
			memoryMiB: 512,
			cpus: 1,
			requestedCores: 2 * requestedCores,
		},
		back: {
			serve: ['users', 'products', 'payments', 'cards', 'wallets'],
			instances: [2, 6],
			waitingSeconds: 5,
			requestedCores,
		},
		// Apart, because its CRDTs need volumes.
		visits: { serve: ['visits'], instances: 2, requestedCores },
	},
} satisfies Config;
