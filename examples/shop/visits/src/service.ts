import { Products, Visits } from '@shop/contracts';
import { service } from 'flotilla';
import { counter, crdts, mapOf, register } from 'flotilla/crdt';

/** As many as an order may have. */
const LINES_MAX = 50;
/** A basket expires when nobody has set a quantity in it for 30 days. */
const KEPT_MS = 30 * 86_400_000;

/** Has no database: each instance responds from its CRDTs, even when it reaches no other. */
export const visits = service(
	Visits,
	{ needs: { products: Products }, uses: [crdts] },
	({ call, crdt }) => {
		const views = crdt('views', mapOf(counter));
		// A register for each quantity, because a retried call would add to a counter twice.
		const baskets = crdt('lines', mapOf(mapOf(register<{ quantity: number; setAtMs: number }>())));
		const linesOf = (user: string) => {
			const basket = baskets.at(user);
			const lines = basket.keys().map((sku) => ({ sku, quantity: 1, ...basket.at(sku).get() }));
			return lines.some(({ setAtMs = 0 }) => setAtMs > Date.now() - KEPT_MS) ? lines : [];
		};
		let unchecked: string[] = [];
		// A change adds one basket at most and checks two others, so expired ones cannot pile up.
		const removeExpired = async (own: string): Promise<void> => {
			if (unchecked.length === 0) unchecked = baskets.keys();
			for (const user of [own, ...unchecked.splice(-2)]) {
				if (linesOf(user).length < baskets.at(user).keys().length) await baskets.remove(user);
			}
		};
		// Attackers must not fill the maps with invented products.
		const exists = async (sku: string): Promise<boolean> =>
			views.at(sku).get() > 0 ||
			(await call.products.try.get({ sku }, { consistency: 'eventual' })).ok;
		return {
			queries: {
				basket: (_, { principal }) => ({
					lines: linesOf(principal.subject).map(({ sku, quantity }) => ({ sku, quantity })),
				}),
			},
			commands: {
				setQuantity: async ({ sku, quantity }, { principal, errors }) => {
					await removeExpired(principal.subject);
					const basket = baskets.at(principal.subject);
					if (quantity === 0) return basket.remove(sku);
					const isNew = basket.at(sku).get() === undefined;
					if (isNew && !(await exists(sku))) throw errors.notFound({ sku });
					if (isNew && basket.keys().length >= LINES_MAX) throw errors.basketFull({ sku });
					await basket.at(sku).set({ quantity, setAtMs: Date.now() });
				},

				countView: async ({ sku }, { errors }) => {
					if (!(await exists(sku))) throw errors.notFound({ sku });
					await views.at(sku).add(1);
					return { views: views.at(sku).get() };
				},
			},
		};
	},
);
