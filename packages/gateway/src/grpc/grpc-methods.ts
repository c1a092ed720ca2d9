import type { Bound } from '@flotilla/http';
import type { DecodeOptions } from '@flotilla/http/protobuf';
import { type Contract, FlotillaError } from 'flotilla';
import type { ContractsLock } from 'flotilla/internal';
import { type BodyBounds, type BySender, boundOf, largestBody, tighter } from '../body-size.ts';
import type { GatewayLimits } from '../limits.ts';
import { reachableOperations } from '../pipeline/operation-pipeline.ts';
import { type DescribedFile, describeServices, encodeFile } from './descriptors.ts';
import { type GrpcService, grpcService, type MethodTypes } from './grpc-service.ts';

/** An operation as a method that the gateway serves. */
export interface GrpcMethod extends MethodTypes {
	readonly bounds: BySender<RequestBounds>;
}

interface RequestBounds {
	readonly json: BodyBounds;
	/** A binary request may have more bytes than its schema needs, in fields that a newer client knows. */
	readonly binaryBytes: Bound;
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
	const binaryBytes = boundOf(limits, 'grpcMessageBytes');
	const ofInput = largestBody(method.operation.input?.json, limits);
	const ofAny = largestBody({}, limits);
	const boundsOf = (sender: keyof BySender<unknown>): RequestBounds => {
		const { bytes, entries, depth } = ofInput[sender];
		return {
			json: { bytes: tighter(bytes, binaryBytes), entries, depth },
			binaryBytes,
			decoding: { entries, depth: depth.max, unknownFields: ofAny[sender].entries },
		};
	};
	return { ...method, bounds: { guest: boundsOf('guest'), known: boundsOf('known') } };
}
