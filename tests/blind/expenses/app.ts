import { app, FlotillaError } from 'flotilla';
import { feature } from 'flotilla/feature';
import { budgets } from './budgets.ts';
import { claims } from './claims.ts';
import { payouts } from './payouts.ts';

const requireTenant = feature({
	name: 'requireTenant',
	create: () => ({
		middleware: ({ principal }, next) => {
			if (principal !== undefined && principal.tenant === undefined) {
				throw new FlotillaError('FLOTILLA_FORBIDDEN', 'The token names no tenant.');
			}
			return next();
		},
	}),
});

/** Expense claims for several companies: employees claim, managers decide, finance pays. */
export default app('expenses', [budgets, claims, payouts], { features: [requireTenant] });
