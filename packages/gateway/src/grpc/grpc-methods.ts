import type { DecodeOptions } from '@flotilla/http/protobuf';
import type { Contract } from 'flotilla';
import { type ContractsLock, lockContracts, type Operation } from 'flotilla/gateway';
import { type BodySize, largestBody } from '../body-size.ts';
import type { GatewayLimits } from '../limits.ts';
import { reachableOperations } from '../pipeline/operation-pipeline.ts';
import {
	ContractMessages,
	capitalized,
	packageOf,
	type SchemaMessage,
} from './contract-messages.ts';
import { type DescribedFile, describeService } from './descriptors.ts';

/** An operation as a method of gRPC. */
export interface GrpcMethod {
	readonly operation: Operation;
	readonly request: SchemaMessage;
	/** For a request in JSON. A binary one may have more bytes, in fields that a newer client knows. */
	readonly largestRequest: BodySize;
	readonly decoding: DecodeOptions;
	readonly response: SchemaMessage;
	/** The data of its declared errors, by their codes. */
	readonly errors: ReadonlyMap<string, SchemaMessage>;
}

export interface GrpcServices {
	/** By path: `/orders.v1.Orders/Place`. */
	readonly methods: ReadonlyMap<string, GrpcMethod>;
	/** By full name: `orders.v1.Orders`. */
	readonly contracts: ReadonlyMap<string, Contract>;
	readonly files: readonly DescribedFile[];
}

/**
 * The services of gRPC that contracts make: one for each contract with an operation that has `auth`.
 *
 * @param lock Has the numbers of the fields. Fields that it lacks get the next ones.
 */
export function grpcServices(
	contracts: readonly Contract[],
	lock: ContractsLock | undefined,
	limits: GatewayLimits,
): GrpcServices {
	const locked = lockContracts(contracts, lock);
	const methods = new Map<string, GrpcMethod>();
	const served = new Map<string, Contract>();
	const files: DescribedFile[] = [];
	for (const contract of contracts) {
		const operations = reachableOperations(contract);
		if (operations.length === 0) continue;
		const key = `${contract.name}.v${contract.version}`;
		const messages = new ContractMessages(locked, key);
		const own = operations.map((operation) => methodOf(operation, messages, limits));
		const name = capitalized(contract.name);
		const described = own.map(({ operation, request, response }) => ({
			name: capitalized(operation.name),
			request: request.type,
			response: response.type,
			isStreaming: operation.streaming,
			isDeprecated: operation.deprecated !== undefined,
		}));
		const service = { package: packageOf(key), name, methods: described, types: messages.types };
		files.push(describeService(service));
		served.set(`${service.package}.${name}`, contract);
		for (const method of own) {
			methods.set(`/${service.package}.${name}/${capitalized(method.operation.name)}`, method);
		}
	}
	return { methods, contracts: served, files };
}

function methodOf(
	operation: Operation,
	messages: ContractMessages,
	limits: GatewayLimits,
): GrpcMethod {
	const { name, errors } = operation;
	const bodyBytes = Math.min(limits.bodyBytes, limits.grpcMessageBytes);
	const largestRequest = largestBody(operation.input?.json, { ...limits, bodyBytes });
	const { entries, depth } = largestRequest;
	return {
		operation,
		request: messages.of(`${name}.input`),
		largestRequest,
		decoding: { entries, depth, unknownFields: limits.jsonEntries },
		response: messages.of(`${name}.output`),
		errors: new Map(
			[...errors.keys()].map((code) => [code, messages.of(`${name}.errors.${code}`)]),
		),
	};
}
