// The connections between services. Nest's TCP transport has no broker, so the emitter of an event
// must name its listeners.
import type { Socket } from 'node:net';
import { Inject } from '@nestjs/common';
import { type ClientProxy, ClientsModule, JsonSocket, Transport } from '@nestjs/microservices';
import { firstValueFrom, timeout } from 'rxjs';
import type { Emit, Events } from '../peer-shop/model.ts';
import { Rejection } from '../peer-shop/rejection.ts';

export type ServiceName = 'users' | 'products' | 'orders' | 'payments';

const CALL_TIMEOUT_MS = 35_000;

const LISTENERS: Readonly<Record<keyof Events, readonly ServiceName[]>> = {
	'orders.placed': ['products'],
	'orders.confirmed': [],
	'orders.rejected': ['products'],
	'orders.cancelled': ['products', 'payments'],
	'products.stockReserved': ['payments'],
	'products.stockRejected': ['orders'],
	'payments.captured': ['orders'],
	'payments.declined': ['orders'],
};

/** Reads the port of a service from `STORE_PORTS`: `users=4001,products=4002,...`. */
export function portOf(service: string): number {
	const ports = new URLSearchParams((process.env.STORE_PORTS ?? '').replaceAll(',', '&'));
	return Number(ports.get(service));
}

/**
 * Disables Nagle's algorithm, which Nest leaves on: a message would wait until the previous one is
 * acknowledged, which takes up to 40 ms on Linux.
 */
export class PromptSocket extends JsonSocket {
	constructor(socket: Socket, options?: ConstructorParameters<typeof JsonSocket>[1]) {
		super(socket, options);
		socket.setNoDelay(true);
	}
}

/** Provides clients of these services for `@Peer`. */
export function peers(...services: readonly ServiceName[]) {
	return ClientsModule.register(
		services.map((name) => ({
			name,
			transport: Transport.TCP,
			options: { host: '127.0.0.1', port: portOf(name), socketClass: PromptSocket },
		})),
	);
}

export const Peer = (name: ServiceName): ParameterDecorator => Inject(name);

/** @throws {Rejection} The other service rejected the request. */
export async function ask<Result>(
	client: ClientProxy,
	pattern: string,
	data: object,
): Promise<Result> {
	try {
		return await firstValueFrom(client.send(pattern, data).pipe(timeout(CALL_TIMEOUT_MS)));
	} catch (error) {
		const { status, code, data: more } = error as Partial<Rejection>;
		if (typeof status !== 'number' || code === undefined) throw error;
		throw new Rejection(status, code, more);
	}
}

/** Sends events to their listeners among these clients, once and without an acknowledgement. */
export function emitter(clients: Partial<Record<ServiceName, ClientProxy>>): Emit {
	return (name, data) => {
		for (const listener of LISTENERS[name]) clients[listener]?.emit(name, data);
	};
}
