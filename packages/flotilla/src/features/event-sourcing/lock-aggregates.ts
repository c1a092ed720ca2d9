import { type LockedAggregate, lockSchemas } from '../../contract/compatibility/lock.ts';
import { lockUpcasters } from '../../contract/compatibility/upcasters.ts';
import { compareText } from '../../contract/order.ts';
import type { Service } from '../../service/service.ts';
import { withContract } from './feature.ts';
import type { Model } from './fold.ts';
import { modelOf } from './model.ts';

/**
 * Locks the events that the aggregates of services store: the member `aggregates` of a lock.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID` if an event differs from the contract's event of the same name.
 */
export function lockAggregates(
	services: readonly Service[],
): Readonly<Record<string, LockedAggregate>> {
	const locked = services.flatMap(({ contract, aggregates = [] }) =>
		aggregates.map((one): [string, LockedAggregate] => [
			`${contract.name}/${one.name}`,
			lockedAggregate(withContract(modelOf(one), contract)),
		]),
	);
	return Object.fromEntries(locked.toSorted(([left], [right]) => compareText(left, right)));
}

function lockedAggregate({ events, retired }: Model): LockedAggregate {
	const types = [...events.values()];
	return {
		events: Object.fromEntries(types.map((type) => [type.name, lockUpcasters(type)])),
		retired,
		$defs: lockSchemas(types.map(({ name, data }) => [`${name}.data`, data.json])),
	};
}
