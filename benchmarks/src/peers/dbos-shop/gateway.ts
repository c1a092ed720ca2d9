import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as schemas from '../nestjs-shop/schemas.ts';
import { type Principal, Tokens } from '../peer-shop/tokens.ts';
import { call } from './calls.ts';

const DEFAULT_WAIT_SECONDS = 2;
const WAIT_SECONDS_MAX = 30;

interface Route {
	readonly action: `${string}.${string}`;
	/** Default: public. */
	readonly scope?: Principal['scope'];
	/** Default: 200. */
	readonly status?: number;
	readonly input?: (request: FastifyRequest) => object;
}

const bySku = ({ params }: FastifyRequest) => schemas.BySku.parse(params);
const byId = ({ params }: FastifyRequest) => schemas.ById.parse(params);

const routes: Readonly<Record<string, Route>> = {
	'POST /users': {
		action: 'users.register',
		status: 201,
		input: ({ body }) => schemas.NewUser.parse(body),
	},
	'POST /sessions': {
		action: 'users.signIn',
		status: 201,
		input: ({ body }) => schemas.Credentials.parse(body),
	},
	'GET /keys': { action: 'users.keys' },
	'GET /products': {
		action: 'products.search',
		input: ({ query }) => schemas.SearchQuery.parse(query),
	},
	'GET /products/:sku': { action: 'products.get', input: bySku },
	'GET /products/:sku/stock': { action: 'products.stock', scope: 'operator', input: bySku },
	'PUT /products/:sku/stock': {
		action: 'products.adjustStock',
		scope: 'operator',
		input: adjustment,
	},
	'POST /orders': { action: 'orders.place', scope: 'user', status: 201, input: placing },
	'GET /orders': {
		action: 'orders.list',
		scope: 'user',
		input: ({ query }) => schemas.Paging.parse(query),
	},
	'GET /orders/:id': { action: 'orders.get', scope: 'user', input: byId },
	'POST /orders/:id/cancel': { action: 'orders.cancel', scope: 'user', input: byId },
	'GET /ledger': { action: 'payments.ledger', scope: 'operator' },
};

export function routeGateway(server: FastifyInstance): void {
	const tokens = new Tokens(() => call('users', 'keys'));
	for (const [route, { action, scope, status = 200, input }] of Object.entries(routes)) {
		const [method = '', path] = route.split(' ');
		const [service = '', name = ''] = action.split('.');
		server.route({
			method,
			url: `/v1${path}`,
			handler: async (request, reply) => {
				const principal = scope && (await tokens.principal(request.headers.authorization, scope));
				const result = await call(service, name, {
					...input?.(request),
					userId: principal?.subject,
				});
				return reply.code(status).send(result);
			},
		});
	}
}

function adjustment(request: FastifyRequest): object {
	const version = Number(request.headers['if-match']?.replaceAll('"', ''));
	return { ...bySku(request), ...schemas.Adjustment.parse(request.body), version };
}

function placing({ body, headers }: FastifyRequest): object {
	const seconds = /(?:^|[,;\s])wait=(\d+)/.exec(String(headers.prefer ?? ''))?.[1];
	return {
		...schemas.NewOrder.parse(body),
		idempotencyKey: headers['idempotency-key'],
		waitMs: Math.min(Number(seconds ?? DEFAULT_WAIT_SECONDS), WAIT_SECONDS_MAX) * 1_000,
	};
}
