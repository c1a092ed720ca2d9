// A client of grpc-js-xds. Reads `SERVICE METHOD COUNT` from each line, and prints how often it got each result.
import { createInterface } from 'node:readline';
import { Client, credentials, status } from '@grpc/grpc-js';
import { register, XdsChannelCredentials } from '@grpc/grpc-js-xds';

register();
const clients = new Map<string, Client>();
for await (const line of createInterface(process.stdin)) {
	const [service = '', method, count] = line.split(' ');
	const client =
		clients.get(service) ??
		new Client(`xds:///${service}`, new XdsChannelCredentials(credentials.createInsecure()));
	clients.set(service, client);
	const responses: Record<string, number> = {};
	for (let left = Number(count); left > 0; left--) {
		const response = await new Promise<string>((resolve) => {
			client.makeUnaryRequest(
				`/products.v1.Products/${method}`,
				() => Buffer.alloc(0),
				(bytes) => bytes.subarray(2).toString(),
				{},
				{ deadline: Date.now() + 14_000 },
				(error, text = '') => resolve(error ? status[error.code] : text),
			);
		});
		responses[response] = (responses[response] ?? 0) + 1;
	}
	console.log(JSON.stringify(responses));
}
