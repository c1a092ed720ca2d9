// Calls between the services: JSON over HTTP, on connections that stay open.
import { Agent, type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import Fastify, { type FastifyInstance } from 'fastify';
import { z } from 'zod';
import { Rejection } from '../peer-shop/rejection.ts';

/** `users=4001,products=4002,...` */
const ports = new URLSearchParams((process.env.STORE_PORTS ?? '').replaceAll(',', '&'));
const agent = new Agent({ keepAlive: true });
const host = '127.0.0.1';

/** @throws {Rejection} The service rejects the call. Any other error may be retried. */
export async function call<Result>(service: string, action: string, input = {}): Promise<Result> {
	const headers = { 'content-type': 'application/json' };
	const target = {
		agent,
		host,
		port: ports.get(service),
		method: 'POST',
		path: `/${action}`,
		headers,
	};
	const response = await new Promise<IncomingMessage>((resolve, reject) => {
		request(target, resolve).on('error', reject).end(JSON.stringify(input));
	});
	const { statusCode = 500 } = response;
	const body = await json(response);
	if (statusCode === 200) return body as Result;
	if (statusCode >= 500) throw new Error(`${service}.${action} has failed`);
	const { code, data } = body as Rejection;
	throw new Rejection(statusCode, code, data);
}

/** Offers an action, whose input it validates. */
export type Offer = <Input>(
	action: string,
	schema: z.ZodType<Input>,
	handle: (input: Input) => Promise<unknown>,
) => void;

export function serveActions(service: string, declare: (offer: Offer) => void): Promise<void> {
	return serve(service, (server) =>
		declare((action, schema, handle) =>
			server.post(`/${action}`, async ({ body }) => (await handle(schema.parse(body))) ?? {}),
		),
	);
}

export async function serve(name: string, route: (server: FastifyInstance) => void): Promise<void> {
	const server = Fastify().setErrorHandler((error, _request, reply) => {
		const { status, code, data } = rejectionOf(error);
		return reply.code(status).type('application/problem+json').send({ status, code, data });
	});
	route(server);
	await server.listen({ host, port: Number(ports.get(name)) });
}

function rejectionOf(error: unknown): Rejection {
	if (error instanceof Rejection) return error;
	if (error instanceof z.ZodError) return new Rejection(400, 'invalid', { issues: error.issues });
	const { statusCode = 503 } = error as { statusCode?: number };
	return new Rejection(statusCode, statusCode < 500 ? 'invalid' : 'unavailable');
}
