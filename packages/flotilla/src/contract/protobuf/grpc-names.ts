import type { Operation } from '../compile-operations.ts';
import type { Contract } from '../contract.ts';
import { definitionOf } from '../definition-of.ts';
import { throwInvalidContract } from '../invalid-contract.ts';

/**
 * The full name of the gRPC service of a contract. Default: `order_history.v1.OrderHistory`.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function grpcServiceOf({ name, version, definition: { grpc } }: Contract): string {
	if (grpc === undefined) return `${name.replaceAll('-', '_')}.v${version}.${capitalized(name)}`;
	if (/^[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)*$/.test(grpc.service ?? '')) return grpc.service;
	return throwInvalidContract(
		`\`grpc\` of the contract '${name}' must be like { service: 'library.v1.Library' }.`,
	);
}

/**
 * The name of the gRPC method of an operation. Default: `CancelAll`.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`
 */
export function grpcMethodOf(contract: Contract, operation: Operation): string {
	const { grpc } = definitionOf(contract, operation);
	if (grpc === undefined) return capitalized(operation.name);
	if (/^[A-Za-z_]\w*$/.test(grpc.method ?? '')) return grpc.method;
	return throwInvalidContract(
		`\`grpc\` of ${operation.address} must be like { method: 'GetBook' }.`,
	);
}

/** `OrderHistory` for `order-history`, `CancelAll` for `cancelAll`. */
export function capitalized(name: string): string {
	return name.replaceAll(/(?:^|-)(\w)/g, (_, letter: string) => letter.toUpperCase());
}
