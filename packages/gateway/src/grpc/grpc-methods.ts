import type { DecodeOptions } from '@flotilla/http/protobuf';
import { type Contract, FlotillaError } from 'flotilla';
import type { ContractsLock } from 'flotilla/internal';
import { type BodySize, largestBody } from '../body-size.ts';
import type { GatewayLimits } from '../limits.ts';
import { reachableOperations } from '../pipeline/operation-pipeline.ts';
import { type DescribedFile, describeServices, encodeFile } from './descriptors.ts';
import { type GrpcService, grpcService, type MethodTypes } from './grpc-service.ts';

/** An operation as a method that the gateway serves. */
export interface GrpcMethod extends MethodTypes {
	/** For a request in JSON. A binary one may have more bytes, in fields that a newer client knows. */
	readonly largestRequest: BodySize;
	readonly decoding: DecodeOptions;
}

export interface GrpcServices {
	/** By path: `/orders.v1.Orders/Place`. */
	readonly methods: ReadonlyMap<string, GrpcMethod>;
	/** By full name: `orders.v1.Orders`. */
	readonly contracts: ReadonlyMap<string, Contract>;
	readonly files: readonly DescribedFile[];
}

/**
 * The services of gRPC that contracts make from their operations with `auth`. Several contracts may share the methods of one.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function grpcServices(
	contracts: readonly Contract[],
	lock: ContractsLock | undefined,
	limits: GatewayLimits,
): GrpcServices {
	const methods = new Map<string, GrpcMethod>();
	const served = new Map<string, Contract>();
	const services = new Map<string, GrpcService>();
	for (const contract of contracts) {
		const operations = reachableOperations(contract);
		if (operations.length === 0) continue;
		const { name, methods: own } = grpcService(contract, operations, lock);
		services.set(name, { name, methods: [...(services.get(name)?.methods ?? []), ...own] });
		served.set(name, contract);
		for (const method of own) {
			const other = methods.get(method.path);
			if (other !== undefined) {
				const message = `${other.operation.address} and ${method.operation.address} are both the gRPC method ${method.path}.`;
				throw new FlotillaError('FLOTILLA_CONTRACT_INVALID', message);
			}
			methods.set(method.path, withLimits(method, limits));
		}
	}
	return {
		methods,
		contracts: served,
		files: describeServices([...services.values()]).map(encodeFile),
	};
}

function withLimits(method: MethodTypes, limits: GatewayLimits): GrpcMethod {
	const bodyBytes = Math.min(limits.bodyBytes, limits.grpcMessageBytes);
	const largestRequest = largestBody(method.operation.input?.json, { ...limits, bodyBytes });
	const { entries, depth } = largestRequest;
	return {
		...method,
		largestRequest,
		decoding: { entries, depth, unknownFields: limits.jsonEntries },
	};
}
