// Clients and servers that know nothing of Flotilla.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import {
	type ClientReadableStream,
	credentials,
	makeClientConstructor,
	Server,
	ServerCredentials,
	type ServiceDefinition,
	type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

export type Message = Record<string, unknown>;

export function serviceIn(file: string, name: string, includeDirs?: string[]): ServiceDefinition {
	return loadSync(file, {
		longs: String,
		enums: String,
		bytes: String,
		defaults: true,
		...(includeDirs && { includeDirs }),
	})[name] as ServiceDefinition;
}

export function grpcClient(definition: ServiceDefinition, url: string) {
	const client = new (makeClientConstructor(definition, ''))(
		new URL(url).host,
		credentials.createInsecure(),
	);
	return {
		call: (method: string, request: object) =>
			new Promise<Message>((resolve, reject) =>
				client[method]?.(request, (error: unknown, response: Message) =>
					error ? reject(error) : resolve(response),
				),
			),
		stream: (method: string, request: object): ClientReadableStream<Message> =>
			client[method]?.(request),
		[Symbol.dispose]: () => client.close(),
	};
}

export async function grpcServer(
	definition: ServiceDefinition,
	handlers: UntypedServiceImplementation,
	wanted = 0,
) {
	const server = new Server({ 'grpc.default_compression_algorithm': 2 });
	server.addService(definition, handlers);
	const port = await promisify(server.bindAsync).call(
		server,
		`127.0.0.1:${wanted}`,
		ServerCredentials.createInsecure(),
	);
	return { port, url: `http://127.0.0.1:${port}`, [Symbol.dispose]: () => server.forceShutdown() };
}

/** @param respond Also gets the number of the request, from 1. */
export async function httpServer(respond: (response: ServerResponse, number: number) => unknown) {
	const requests: { line: string; headers: IncomingMessage['headers']; body: string }[] = [];
	const server = createServer(async (request, response) => {
		const body = await text(request);
		respond(
			response,
			requests.push({ line: `${request.method} ${request.url}`, headers: request.headers, body }),
		);
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	return { url, requests, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
