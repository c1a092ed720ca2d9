import { statusCodes } from '@flotilla/http/grpc';
import type { Contract } from 'flotilla';
import {
	type ContractsLock,
	grpcMethodOf,
	grpcServiceOf,
	lockContracts,
	type Operation,
} from 'flotilla/internal';
import { ContractMessages, type SchemaMessage } from './contract-messages.ts';

/** A contract as gRPC sees it, for a server, a client or a `.proto` file. */
export interface GrpcService {
	/** `orders.v1.Orders` */
	readonly name: string;
	readonly methods: readonly MethodTypes[];
}

/** The names and messages of an operation. */
export interface MethodTypes {
	readonly operation: Operation;
	/** `Place` */
	readonly name: string;
	/** `/orders.v1.Orders/Place` */
	readonly path: string;
	readonly request: SchemaMessage;
	readonly response: SchemaMessage;
	/** The data of its declared errors, by their codes. */
	readonly errors: ReadonlyMap<string, SchemaMessage>;
	/** The declared errors that are only a status with a message, by their codes. */
	readonly statuses: ReadonlyMap<string, number>;
}

/**
 * @param lock Has the numbers of the fields that have none in their schemas. Fields that it lacks get the next ones.
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function grpcService(
	contract: Contract,
	operations: readonly Operation[],
	lock?: ContractsLock,
): GrpcService {
	const service = grpcServiceOf(contract);
	const messages = new ContractMessages(lockContracts([contract], lock), contract);
	const named = contract.definition.grpc === undefined ? [] : Object.entries(statusCodes);
	const methods = operations.map((operation): MethodTypes => {
		const name = grpcMethodOf(contract, operation);
		const statuses = new Map(named.filter(([code]) => code !== 'ok' && operation.errors.has(code)));
		const others = [...operation.errors.keys()].filter((code) => !statuses.has(code));
		return {
			operation,
			name,
			path: `/${service}/${name}`,
			request: messages.of(`${operation.name}.input`),
			response: messages.of(`${operation.name}.output`),
			errors: new Map(
				others.map((code) => [code, messages.of(`${operation.name}.errors.${code}`)]),
			),
			statuses,
		};
	});
	return { name: service, methods };
}
