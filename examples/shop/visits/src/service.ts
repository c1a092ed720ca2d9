import { Products, userOf, Visits } from '@shop/contracts';
import { counter, mapOf, register, service } from 'flotilla';

/** As many as an order may have. */
const LINES_MAX = 50;

/** Has no database: each instance answers from its shared values, also when it reaches no other. */
export const visits = service(Visits, { needs: { products: Products } }, ({ call, shared }) => {
	const views = shared('views', mapOf(counter));
	// A register for each quantity, because a retried call would add to a counter twice.
	const baskets = shared('baskets', mapOf(mapOf(register<number>())));
	// Strangers must not fill the maps with invented products.
	const exists = async (sku: string): Promise<boolean> =>
		views.at(sku).get() > 0 ||
		(await call.products.try.get({ sku }, { consistency: 'eventual' })).ok;
	return {
		queries: {
			basket: (_, { principal }) => {
				const basket = baskets.at(userOf(principal));
				return {
					lines: basket.keys().map((sku) => ({ sku, quantity: basket.at(sku).get() ?? 1 })),
				};
			},
		},
		commands: {
			setQuantity: async ({ sku, quantity }, { principal, errors }) => {
				const basket = baskets.at(userOf(principal));
				if (quantity === 0) return basket.remove(sku);
				const isNew = basket.at(sku).get() === undefined;
				if (isNew && !(await exists(sku))) throw errors.notFound({ sku });
				if (isNew && basket.keys().length >= LINES_MAX) throw errors.basketFull({ sku });
				await basket.at(sku).set(quantity);
			},

			countView: async ({ sku }, { errors }) => {
				if (!(await exists(sku))) throw errors.notFound({ sku });
				await views.at(sku).add(1);
				return { views: views.at(sku).get() };
			},
		},
	};
});
