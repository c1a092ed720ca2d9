import type { CallContext } from '../../../call/call-context.ts';
import type { Owner } from '../../../context/tenant-ids.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';

/** Throws if a call cannot become a saga, which outlives the call and runs its handler again. */
export function checkMayStartSaga({ operation, command, branch }: CallContext): void {
	const cannot = `${operation.address} cannot begin a saga`;
	if (command === undefined || operation.idempotent || command.state === 'journaled') {
		const message = `${cannot}: it is not a command with idempotency keys.`;
		throw new FlotillaError('FLOTILLA_TX_OUTSIDE_COMMAND', message);
	}
	if (branch !== undefined) {
		const message = `${cannot}: it takes part in a transaction of another service.`;
		throw new FlotillaError('FLOTILLA_ATOMIC_CALL', message);
	}
	const { scopedResource: resource } = command;
	if (resource !== undefined) {
		throw new TypeError(
			`${cannot} after '${resource}': a saga outlives its ${resource}s. Take the ${resource} in a command that a step calls.`,
		);
	}
	if (command.externalEffects > 0) {
		throw new TypeError(
			`${cannot} after it has called a command or changed a CRDT: the saga would repeat that. Move it into a step.`,
		);
	}
}

/**
 * The tenant of a saga in a sharded service, whose shard has that saga.
 *
 * @throws {FlotillaError} `FLOTILLA_CROSS_SHARD`
 */
export function tenantOfShardedSaga(service: string, { tenant }: Owner): string {
	if (tenant !== undefined) return tenant;
	const message = `'${service}' is sharded, so each of its sagas must belong to one tenant.`;
	throw new FlotillaError('FLOTILLA_CROSS_SHARD', message);
}
