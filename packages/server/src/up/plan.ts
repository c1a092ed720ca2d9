import { nearest } from 'flotilla/internal';
import { INSTANCES_MAX } from '../config/options.ts';
import type { OpenProject } from '../project/open-project.ts';
import {
	checkSqlite,
	onShards,
	type ProcessGroup,
	separateGroups,
} from '../project/process-groups.ts';
import { CAN_SHARE_PORTS } from '../serve/workers.ts';
import { UsageError } from '../usage-error.ts';

/** A process of `flotilla up`. */
export interface Planned {
	/** The name in logs and of its data directory: `orders-1`, or `gateway` if there is only one. */
	readonly name: string;
	readonly group: ProcessGroup;
	/** Whether it only runs while the load needs it. */
	readonly isSpare: boolean;
	/** Whether it is the member `name` of a replicated group. */
	readonly isMember?: boolean;
}

/**
 * Plans the configured processes, or else one for each service. Those of the gateway come last.
 *
 * @param instances `products=3,orders=2..8`: other numbers of instances, or their bounds. They hold for each shard,
 *   unless it has its own: `orders-shard2=4`.
 * @throws {UsageError} A name is unknown, a number is out of range, or two instances have no common
 *   database.
 */
export function planOf(
	{ app, groups: configured, reject }: Pick<OpenProject, 'app' | 'groups' | 'reject'>,
	instances: string | undefined,
	{
		hasServer,
		further = [],
	}: { readonly hasServer: boolean; readonly further?: readonly number[] },
): readonly Planned[] {
	const groups = onShards(app, configured ?? separateGroups(app), { further, reject });
	const counts = countsOf(instances);
	const known = groups.map(({ name }) => name);
	const unknown = counts.keys().find((name) => !known.includes(name));
	if (unknown !== undefined) {
		throw new UsageError(
			`'${app.name}' has no ${configured ? 'process' : 'service'} '${unknown}'. Did you mean '${nearest(unknown, known)}'?`,
		);
	}
	return groups.flatMap((given) => {
		const count = counts.get(given.name) ?? counts.get((given.shard?.entry ?? given).name);
		const wanted = { ...given, ...count };
		if (!hasServer) checkSqlite(wanted, reject);
		const group =
			wanted.hasGateway && !CAN_SHARE_PORTS ? { ...wanted, min: 1, max: 1, cpus: 1 } : wanted;
		return Array.from({ length: group.max }, (_, index) => ({
			name: group.hasGateway && group.max === 1 ? group.name : `${group.name}-${index + 1}`,
			group,
			isSpare: index >= group.min,
		}));
	});
}

/** The instances of the processes that come earlier in the plan. Each takes one port of every kind. */
export function instancesBefore(planned: Planned, plan: readonly Planned[]): number {
	return plan.slice(0, plan.indexOf(planned)).reduce((sum, { group }) => sum + group.cpus, 0);
}

function countsOf(text = ''): ReadonlyMap<string, Pick<ProcessGroup, 'min' | 'max'>> {
	const entries = text.split(',').filter((entry) => entry !== '');
	return new Map(
		entries.map((entry) => {
			const [, service = '', least = '', most = least] =
				/^([a-z][a-zA-Z0-9-]*)=(\d{1,3})(?:\.\.(\d{1,3}))?$/.exec(entry) ?? [];
			const [min, max] = [Number(least), Number(most)];
			if (service !== '' && min >= 1 && min <= max && max <= INSTANCES_MAX) {
				return [service, { min, max }];
			}
			throw new UsageError(
				`--instances: expected SERVICE=NUMBER or SERVICE=MIN..MAX with 1 to ${INSTANCES_MAX}, such as products=3 or products=2..8, not '${entry}'.`,
			);
		}),
	);
}
