import type { AddressInfo } from 'node:net';
import Fastify from 'fastify';
import { z } from 'zod';
import * as model from '../../everyday/store/model.ts';
import type { MeasuredServer } from '../../load/measured-server.ts';
import { PeerStore } from '../peer-store/store.ts';

/** This target marks a field as `nullable`. With `anyOf`, the serializer would run Ajv to choose a branch. */
const jsonSchemaOf = (schema: z.ZodType) => z.toJSONSchema(schema, { target: 'openapi-3.0' });

/** Fastify at its fastest: Ajv validates the inputs, and compiled serializers write the responses. */
export async function serve(option: string): Promise<MeasuredServer> {
	const store = await PeerStore.open(option);
	const server = Fastify({ bodyLimit: model.BODY_BYTES_MAX });
	const route = <Input>(
		text: string,
		[input, output]: [z.ZodType<Input>, z.ZodType],
		handle: (input: Input) => Promise<unknown>,
	) => {
		const [method = '', path = ''] = text.split(' ');
		const rest = method === 'GET' ? 'query' : 'body';
		const place = path.includes(':') ? 'params' : rest;
		server.route({
			method,
			url: `/v1${path}`,
			schema: {
				[place === 'query' ? 'querystring' : place]: jsonSchemaOf(input),
				response: { 200: jsonSchemaOf(output) },
			},
			handler: (request) => handle(request[place] as Input),
		});
	};
	route('GET /items/:id', [model.ById, model.Item], ({ id }) => store.get(id));
	route('GET /items', [model.Paging, model.Items], (paging) => store.list(paging));
	route('GET /drizzle/:id', [model.ById, model.Item], ({ id }) => store.drizzleGet(id));
	route('GET /drizzle', [model.Paging, model.Items], (paging) => store.drizzleList(paging));
	route('GET /details/:id', [model.ById, model.Details], ({ id }) => store.details(id));
	route('GET /shipments', [model.Paging, model.Shipments], (paging) => store.shipments(paging));
	route('GET /articles', [model.Paging, model.Articles], (paging) => store.articles(paging));
	route('POST /sales', [model.NewSale, model.Sale], (sale) => store.sell(sale));
	route('POST /loop', [model.Sales, model.Count], ({ sales }) => store.insertEach(sales));
	route('POST /unnest', [model.Sales, model.Count], ({ sales }) => store.insertAll(sales));
	route('POST /articles', [model.Article, model.Article], (article) => store.publish(article));
	route('POST /uploads', [model.Items, model.Count], ({ items }) => store.upload(items));
	route('POST /take/:id', [model.ById, model.ById], ({ id }) => store.take(id));
	server.get('/v1/export', (_, reply) => reply.type('text/event-stream').send(store.export()));
	server.get<{ Params: { id: number } }>(
		'/v1/watch/:id',
		{ schema: { params: jsonSchemaOf(model.ById) } },
		({ params }, reply) => store.watch(params.id, reply.hijack().raw),
	);
	await server.listen({ port: 0, host: '127.0.0.1' });
	return { port: (server.server.address() as AddressInfo).port };
}
