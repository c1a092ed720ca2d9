import { fileURLToPath } from 'node:url';
import { loadPackageDefinition, Server, ServerCredentials } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

/** Loads NAME.proto of this directory. */
export function loadProto(name) {
	const path = fileURLToPath(new URL(`./${name}.proto`, import.meta.url));
	return loadPackageDefinition(loadSync(path, { longs: Number }));
}

/** Serves a service on a free port, which it returns. */
export function listen({ service }, handlers, security = ServerCredentials.createInsecure()) {
	const server = new Server();
	server.addService(service, handlers);
	return new Promise((resolve, reject) => {
		server.bindAsync('127.0.0.1:0', security, (error, bound) =>
			error ? reject(error) : resolve(bound),
		);
	});
}
