import { contract, stream } from 'flotilla';
import { z } from 'zod';
import {
	Article,
	Articles,
	ById,
	Count,
	Details,
	Item,
	Items,
	NewSale,
	Paging,
	Sale,
	Sales,
	Shipments,
} from './model.ts';

const auth = 'public';

export const Store = contract('store', {
	version: 1,
	queries: {
		get: { input: ById, output: Item, http: 'GET /items/{id}', auth },
		list: { input: Paging, output: Items, http: 'GET /items', auth },
		drizzleGet: { input: ById, output: Item, http: 'GET /drizzle/{id}', auth },
		drizzleList: { input: Paging, output: Items, http: 'GET /drizzle', auth },
		details: { input: ById, output: Details, http: 'GET /details/{id}', auth },
		shipments: { input: Paging, output: Shipments, http: 'GET /shipments', auth },
		articles: { input: Paging, output: Articles, http: 'GET /articles', auth },
		export: { output: stream(Item), http: 'GET /export', auth },
		watch: { input: ById, output: stream(Item), http: 'GET /watch/{id}', auth },
	},
	commands: {
		sell: { input: NewSale, output: Sale, http: 'POST /sales', auth },
		insertEach: { input: Sales, output: Count, http: 'POST /loop', auth },
		insertAll: { input: Sales, output: Count, http: 'POST /unnest', auth },
		publish: { input: Article, output: Article, http: 'POST /articles', auth },
		upload: { input: Items, output: Count, http: 'POST /uploads', auth },
		take: { input: ById, output: ById, http: 'POST /take/{id}', auth },
	},
	events: { taken: { data: z.object({ id: z.string() }), key: 'id' } },
});
