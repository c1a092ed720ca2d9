import type { ProcessGroup } from '@flotilla/server/project';
import type { Usage } from '../load/usage.ts';

/** The use of resources at one rate of requests. */
export interface Measurement {
	/** Requests a second, above 0. */
	readonly rate: number;
	readonly processes: readonly Usage[];
}

export interface Question {
	/** Requests a second. */
	readonly rate: number;
	readonly groups: readonly ProcessGroup[];
	/** At least one, each at another rate. */
	readonly measurements: readonly Measurement[];
	readonly machines: number;
	/** The connections that the database server accepts; `undefined` on SQLite. */
	readonly connections: number | undefined;
	/** The price of a core for an hour. */
	readonly coreHour: number | undefined;
}

interface PlannedGroup {
	readonly name: string;
	readonly processes: number;
	readonly cpuMsPerRequest: number;
	/** The cores that are really used. */
	readonly cores: number;
	readonly reservedCores: number;
	readonly memoryMiB: number;
	/** Above 1, the processes cannot keep up. */
	readonly busy: number;
	/** After the machine with most of these processes has failed; `null` if none is left. */
	readonly busyAfterFailure: number | null;
}

interface Bottleneck {
	readonly resource: 'cores' | 'database connections' | 'one SQLite writer';
	readonly of: string;
	/** The rate at which it gives out. */
	readonly rate: number;
}

export interface CapacityPlan extends Pick<PlannedGroup, 'cores' | 'reservedCores' | 'memoryMiB'> {
	readonly rate: number;
	readonly groups: readonly PlannedGroup[];
	/** `undefined` if the measurements show no cost that grows. */
	readonly bottleneck: Bottleneck | undefined;
	readonly costPerMonth: number | undefined;
}

export const RATE_MAX = 10_000_000;
const HOURS_A_MONTH = 730;
/** An instance keeps a connection for notifications and one for polling to each database, and to the registry. */
const IDLE_CONNECTIONS = 2;

/** Plans the processes for a rate. */
export function planCapacity(question: Question): CapacityPlan {
	const { rate, coreHour } = question;
	const groups = question.groups.map((group) => planGroup(question, group));
	const reservedCores = sum(groups, (one) => one.reservedCores);
	return {
		rate,
		groups,
		reservedCores,
		cores: sum(groups, (one) => one.cores),
		memoryMiB: sum(groups, (one) => one.memoryMiB),
		bottleneck: bottlenecksOf(question)
			.toSorted((a, b) => a.rate - b.rate)
			.find((one) => one.rate < RATE_MAX),
		costPerMonth: coreHour === undefined ? undefined : reservedCores * coreHour * HOURS_A_MONTH,
	};
}

/** Returns one text for the same services in any order. */
export function keyOf({ services }: Pick<Usage, 'services'>): string {
	return services.toSorted().join('+') || 'gateway';
}

function planGroup(question: Question, group: ProcessGroup): PlannedGroup {
	const { rate, machines, measurements } = question;
	const processes = processesFor(question, group);
	const cores = estimate(question, group, 'cores');
	const work = workOf(question, group);
	const left = processes - Math.ceil(processes / machines);
	const sizes = measurements.flatMap((one) => usagesOf(one, group)).map((one) => one.memoryMiB);
	return {
		name: group.name,
		processes,
		cores,
		cpuMsPerRequest: (1_000 * cores) / rate,
		reservedCores: processes * group.cpus,
		memoryMiB: processes * Math.ceil(Math.max(...sizes)),
		busy: work / processes,
		busyAfterFailure: left === 0 ? null : work / left,
	};
}

function processesFor(question: Question, group: ProcessGroup): number {
	if (isWriter(question, group)) return 1;
	return Math.max(group.min, Math.ceil(workOf(question, group) / group.busy));
}

function isWriter({ connections }: Question, { databases }: ProcessGroup): boolean {
	return connections === undefined && databases.length > 0;
}

/** Returns the number of processes that would be always busy. */
function workOf(question: Question, group: ProcessGroup): number {
	return (
		Math.max(estimate(question, group, 'cores'), estimate(question, group, 'busy')) / group.cpus
	);
}

/** Finds the limits of the planned fleet, when it has grown to its configured maximum. */
function bottlenecksOf(question: Question): readonly Bottleneck[] {
	const { groups, connections } = question;
	const mostOf = (group: ProcessGroup): number =>
		isWriter(question, group) ? 1 : Math.max(group.max, processesFor(question, group));
	const ofGroups = groups.map(
		(group): Bottleneck => ({
			resource: isWriter(question, group) ? 'one SQLite writer' : 'cores',
			of: group.name,
			rate: lowestRate((rate) => workOf({ ...question, rate }, group) >= mostOf(group)),
		}),
	);
	if (connections === undefined) return ofGroups;
	const connectionsOf = (at: Question, group: ProcessGroup): number => {
		const instances = Math.min(mostOf(group), processesFor(at, group)) * group.cpus;
		return (
			instances * IDLE_CONNECTIONS * (group.databases.length + 1) +
			estimate(at, group, 'transactions')
		);
	};
	const isFull = (rate: number) =>
		sum(groups, (one) => connectionsOf({ ...question, rate }, one)) >= connections;
	return [
		...ofGroups,
		{ resource: 'database connections', of: 'the server', rate: lowestRate(isFull) },
	];
}

/**
 * Follows the line between the two measurements around the rate, because requests get cheaper in batches. Beyond the
 * measured rates, each request costs as much as at the nearest one.
 */
function estimate(
	{ rate, measurements }: Question,
	group: ProcessGroup,
	name: 'cores' | 'busy' | 'transactions',
): number {
	const points = measurements
		.map((one) => ({ rate: one.rate, used: sum(usagesOf(one, group), (usage) => usage[name]) }))
		.toSorted((a, b) => a.rate - b.rate);
	const below = points.findLast((one) => one.rate < rate) ?? { rate: 0, used: 0 };
	const above = points.find((one) => one.rate >= rate) ?? { rate: 0, used: 0 };
	return below.used + ((above.used - below.used) * (rate - below.rate)) / (above.rate - below.rate);
}

function usagesOf({ processes }: Measurement, group: ProcessGroup): readonly Usage[] {
	return processes.filter((one) => keyOf(one) === keyOf(group));
}

/** Bisects the whole rates up to `RATE_MAX`. */
function lowestRate(isTooMuch: (rate: number) => boolean): number {
	let [low, high] = [1, RATE_MAX];
	while (low < high) {
		const middle = Math.floor((low + high) / 2);
		if (isTooMuch(middle)) high = middle;
		else low = middle + 1;
	}
	return low;
}

export function sum<T>(items: readonly T[], numberOf: (item: T) => number): number {
	return items.reduce((total, item) => total + numberOf(item), 0);
}
