import type { Traffic } from '../load/postgres-proxy.ts';
import { measureTree, type ProcessTree, wakeUpsOf } from './process-tree.ts';

/** The resources of one operation. A figure is absent if it is not measured. */
export interface Cost {
	/** The CPU time of all processes, with the database server. */
	readonly cpuMs?: number;
	/** The part of it that the database server took. */
	readonly serverCpuMs?: number;
	/** The elapsed time, divided by the operations. */
	readonly elapsedMs?: number;
	readonly roundTrips?: number;
	readonly statements?: number;
	/** How often the main threads went to sleep. */
	readonly wakeUps?: number;
	readonly functionCalls?: number;
	/** The memory after the work, without the database server. It is not divided. */
	readonly rssMiB?: number;
}

/** A running system whose work is measured from outside. */
export interface Contender {
	/** The name of the framework. */
	readonly subject: string;
	/** The ids of its processes. Their descendants count too. */
	ids(): readonly number[];
	readonly database?: { processes(): ProcessTree; traffic(): Traffic | undefined };
}

/** Costs by the subject. */
export type Costs = ReadonlyMap<string, Cost>;

/** Runs `work`, and returns the cost of each of its operations. Background work is included. */
export async function costOf(
	{ ids, database }: Contender,
	operations: number,
	work: () => Promise<unknown>,
): Promise<Cost> {
	const wakeUps = () => ids().reduce((sum, id) => sum + wakeUpsOf(id), 0);
	const serverUsage = database && measureTree(database.processes);
	const usage = measureTree(() => ({ roots: ids() }));
	const [trafficBefore, wakeUpsBefore, startMs] = [
		database?.traffic(),
		wakeUps(),
		performance.now(),
	];
	await work();
	const [elapsedMs, wakeUpsAfter, traffic] = [
		performance.now() - startMs,
		wakeUps(),
		database?.traffic(),
	];
	const { cpuUs, rssBytes } = usage();
	const serverUs = serverUsage?.().cpuUs;
	return {
		cpuMs: (cpuUs + (serverUs ?? 0)) / 1_000 / operations,
		...(serverUs !== undefined && { serverCpuMs: serverUs / 1_000 / operations }),
		elapsedMs: elapsedMs / operations,
		...(traffic &&
			trafficBefore && {
				roundTrips: (traffic.roundTrips - trafficBefore.roundTrips) / operations,
				statements: (traffic.statements - trafficBefore.statements) / operations,
			}),
		wakeUps: (wakeUpsAfter - wakeUpsBefore) / operations,
		rssMiB: rssBytes / 2 ** 20,
	};
}

/** Performs so many operations of a contender, and checks their results. */
export type Batch<Of> = (contender: Of, operations: number) => Promise<unknown>;

export interface Turns {
	/** The number of operations that do not count. */
	readonly warmUp: number;
	readonly rounds: number;
	readonly operationsInRound: number;
}

/** Measures contenders that take turns, so that a disturbance of the machine affects them alike. Returns the means. */
export async function inTurns<Of extends Contender>(
	contenders: readonly Of[],
	{ warmUp, rounds, operationsInRound }: Turns,
	batch: Batch<Of>,
): Promise<Costs> {
	if (warmUp > 0) await Promise.all(contenders.map((contender) => batch(contender, warmUp)));
	return meansOf(contenders, rounds, (contender) =>
		costOf(contender, operationsInRound, () => batch(contender, operationsInRound)),
	);
}

/** Measures each subject once in each round, and every other round in reverse order. */
export async function meansOf<Of extends { readonly subject: string }>(
	subjects: readonly Of[],
	rounds: number,
	measure: (one: Of) => Promise<Cost>,
): Promise<Costs> {
	const series = subjects.map((one) => ({ one, costs: [] as Cost[] }));
	for (let round = 0; round < rounds; round++) {
		for (const { one, costs } of round % 2 === 0 ? series : series.toReversed())
			costs.push(await measure(one));
	}
	return new Map(series.map(({ one, costs }) => [one.subject, meanOf(costs)]));
}

/** Measures all contenders at the same time. Only for work that leaves the cores mostly idle. */
export async function together<Of extends Contender>(
	contenders: readonly Of[],
	operations: number,
	batch: Batch<Of>,
): Promise<Costs> {
	const measured = contenders.map(async (contender) => {
		const cost = await costOf(contender, operations, () => batch(contender, operations));
		return [contender.subject, cost] as const;
	});
	return new Map(await Promise.all(measured));
}

/** Makes a batch in which each of so many callers performs one operation after another. */
export function byCallers<Of>(
	callers: number,
	operate: (contender: Of) => Promise<unknown>,
): Batch<Of> {
	return (contender, operations) => {
		let left = operations;
		const caller = async (): Promise<void> => {
			while (left-- > 0) await operate(contender);
		};
		return Promise.all(Array.from({ length: callers }, caller));
	};
}

/** Returns the costs with only these figures. */
export function only(costs: Costs, ...figures: readonly (keyof Cost)[]): Costs {
	const kept = (cost: Cost) => Object.fromEntries(figures.map((figure) => [figure, cost[figure]]));
	return new Map([...costs].map(([subject, cost]) => [subject, kept(cost)]));
}

function meanOf(costs: readonly Cost[]): Cost {
	const figures = Object.keys(costs[0] ?? {}) as (keyof Cost)[];
	const mean = (figure: keyof Cost) =>
		costs.reduce((sum, cost) => sum + (cost[figure] ?? 0), 0) / costs.length;
	return Object.fromEntries(figures.map((figure) => [figure, mean(figure)]));
}
