import { protoFileOf } from '@flotilla/gateway/proto-file';
import { UsageError } from '@flotilla/server/cli';
import type { Contract } from 'flotilla';
import type { ContractsLock } from 'flotilla/internal';
import { withRules } from './import/proto/rules-comment.ts';

/** @throws {UsageError} Not exactly one of the contracts has a gRPC service. */
export function exportedProto(
	contracts: readonly Contract[],
	lock: ContractsLock | undefined,
): string {
	const served = contracts.filter(({ operations }) =>
		operations.values().some(({ auth }) => auth !== undefined),
	);
	const [contract] = served;
	if (contract === undefined)
		throw new UsageError('No operation has `auth`, so there is no gRPC service.');
	if (served.length > 1) {
		const names = served.map(({ name, version }) => `${name}@${version}`).join(', ');
		throw new UsageError(`A .proto file holds one contract. Choose one with --contract: ${names}.`);
	}
	if (contract.definition.grpc !== undefined) {
		throw new UsageError(
			`'${contract.name}' stands for an existing .proto file. Use that file: an export would lack its options, and the defaults of proto2.`,
		);
	}
	return withRules(protoFileOf(contract, lock), contract, lock);
}
