import type { FastifyInstance, FastifyReply } from 'fastify';
import { openApiDocument } from 'flotilla/gateway';
import type { HandlerParts } from './handler-parts.ts';
import { contextOf } from './request-context.ts';
import { transformedContracts } from './responses/transform.ts';

/** How the OpenAPI document names the API. */
export interface ApiTitles {
	readonly title: string;
	readonly version: string;
	readonly description: string | undefined;
}

export const graphqlPath = '/graphql';

/** The paths that the gateway reserves for itself. */
export const ownPaths: readonly string[] = ['/openapi.json', '/health/live', '/health/ready'];

/** Adds the gateway's own routes: its OpenAPI document and health. */
export function addOwnRoutes(
	app: FastifyInstance,
	options: HandlerParts & ApiTitles,
	servesGraphql: boolean,
): void {
	const { fleet, title, version, description, isClosing } = options;
	const contracts = transformedContracts(fleet.contracts, options.transforms);
	const document = JSON.stringify({
		...openApiDocument({
			title,
			version,
			contracts,
			...(description !== undefined && { description }),
		}),
		// The page at /docs looks for it.
		...(servesGraphql && { 'x-graphql': graphqlPath }),
	});
	const own = (url: string, response: (reply: FastifyReply) => unknown): void => {
		app.route({
			method: ['GET', 'HEAD'],
			url,
			handler: async (request, reply) => {
				const context = contextOf(request.raw);
				context.quiet = true;
				reply.header('cache-control', 'no-store');
				return response(reply);
			},
		});
	};
	own('/openapi.json', (reply) => options.responses.send(reply, document));
	own('/health/live', (reply) => reply.send({ live: true }));
	own('/health/ready', async (reply) => {
		// A drain shows at once, and also if it begins during the check.
		const ready = !isClosing() && (await fleet.health({ cached: true })).ready && !isClosing();
		// The parts name databases and services, so only the operations port shows them.
		return reply.code(ready ? 200 : 503).send({ ready });
	});
}
