import { type Gateway, type GatewayOptions, gateway } from '@flotilla/gateway';
import type { Contract } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import type { Address, CallOrigin, Fleet } from 'flotilla/run';
import { settleMs } from '../control/messages.ts';
import { certifiedClients, memberScope } from '../identity/certified-clients.ts';
import type { DataPlane } from './data-plane.ts';

interface GrpcParts extends Address {
	readonly plane: DataPlane;
	/** The contracts that run in this process. Others are not served, so that it forwards no call. */
	readonly contracts: readonly Contract[];
	readonly grpc: NonNullable<GatewayOptions['grpc']>;
}

/** Serves operations to external apps in the mesh, over gRPC and as JSON. A rule opens an operation; no scope does. */
export function serveGrpc(
	fleet: Fleet,
	{ plane, contracts, grpc, host, port }: GrpcParts,
): Promise<Gateway> {
	const originals = new Map<Operation, Operation>();
	const forMembers = (original: Operation): [string, Operation] => {
		const operation = { ...original, auth: memberScope, http: undefined };
		originals.set(operation, original);
		return [original.name, operation];
	};
	const ofService = (
		operation: Operation,
		input: unknown,
		{ principal, ...caller }: CallOrigin,
	) => {
		const services = principal?.scopes.filter((scope) => scope !== memberScope) ?? [];
		const peer = plane.callerAmong(services, operation.service, operation.name);
		return [originals.get(operation) ?? operation, input, { ...caller, peer }] as const;
	};
	const inner: Fleet = {
		...fleet,
		contracts: contracts.map((one) => ({
			...one,
			operations: new Map(one.operations.values().map(forMembers)),
		})),
		invoke: (...call) => fleet.invoke(...ofService(...call)),
		stream: (...call) => fleet.stream(...ofService(...call)),
		health: (options) => fleet.health(options),
	};
	const connectionMs = settleMs(plane.self.expiresAtMs - plane.self.issuedAtMs) / 2;
	return gateway(inner, {
		host,
		port,
		grpc,
		docs: false,
		auth: certifiedClients(plane),
		tls: { current: () => plane.tls, connectionMs, isMutual: true },
	});
}
