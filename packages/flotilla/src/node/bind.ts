import { once } from 'node:events';
import type { Server } from 'node:net';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Address } from '../host/network.ts';

/** @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE` or `FLOTILLA_ADDRESS_UNAVAILABLE` */
export async function bind(server: Server, { host, port }: Address): Promise<void> {
	const listening = once(server.listen({ host, port, exclusive: true }), 'listening');
	await listening.catch((error) => Promise.reject(bindError(error, { host, port })));
	// For example too many open files. This costs one connection, but must not end the process.
	server.on('error', () => {});
}

/** Converts the error of a server that could not bind its address. */
export function bindError(error: NodeJS.ErrnoException, { host, port }: Address): FlotillaError {
	const code: ErrorCode =
		error.code === 'EADDRINUSE' ? 'FLOTILLA_ADDRESS_IN_USE' : 'FLOTILLA_ADDRESS_UNAVAILABLE';
	return new FlotillaError(code, `Could not listen on ${host}:${port}: ${error.message}.`, {
		details: { host, port },
		cause: error,
	});
}
