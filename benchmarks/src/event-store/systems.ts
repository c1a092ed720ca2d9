import type { Bench, Ratio } from '../harness/bench.ts';
import type { Plan } from '../harness/plan.ts';
import type { BenchSubject, Subject } from '../harness/subject.ts';
import { noPeers, noPostgres, peerVersions, serverVersions } from '../load/missing.ts';
import { startWithScratch } from '../load/scratch.ts';
import type { EventStore, StoreModule, StoreOptions } from './event-store.ts';

export interface System extends Omit<BenchSubject, 'start'> {
	/** The URL of its module. */
	readonly module: string;
	readonly onPostgres: boolean;
}

const embedded: System = {
	id: 'flotilla',
	subject: 'Flotilla',
	variant: 'SQLite',
	onPostgres: false,
	module: import.meta.resolve('./flotilla.ts'),
};
export const onPostgres: System = {
	...embedded,
	id: 'postgres',
	variant: 'PostgreSQL',
	onPostgres: true,
	missing: noPostgres,
};
export const emmett: System = {
	id: 'emmett',
	subject: 'Emmett',
	variant: 'PostgreSQL',
	onPostgres: true,
	module: import.meta.resolve('../peers/emmett/emmett.mjs'),
	missing: () => noPeers('emmett') ?? noPostgres(),
};
export const systems: readonly System[] = [embedded, onPostgres, emmett];

/** The load on a store. */
export interface Workload {
	readonly use: StoreOptions['use'];
	start(store: EventStore, plan: Plan): Subject | Promise<Subject>;
}

export function subjectOf(
	{ module, onPostgres, ...listed }: System,
	{ use, start }: Workload,
): BenchSubject {
	return {
		...listed,
		start: async (plan) => {
			const { open } = (await import(module)) as StoreModule;
			return startWithScratch(onPostgres, async (scratch) => {
				const store = await open({ ...scratch, use });
				return { ...(await start(store, plan)), close: () => store.close() };
			});
		},
	};
}

/** The two ratios against Emmett. Only the one on the same engine has a budget. */
export function againstEmmett(
	what: string,
	concurrency: number,
	atLeast: number,
): readonly Ratio[] {
	const against = { against: 'emmett', concurrency };
	return [
		{ name: `${what}, embedded, against Emmett`, of: 'flotilla', ...against },
		{ name: `${what}, both on PostgreSQL, against Emmett`, of: 'postgres', atLeast, ...against },
	];
}

/** The settings that the benchmarks of the log share. */
export const ofEventStores = {
	unit: 'events/s',
	plan: { rounds: 5, roundMs: 1_000 },
	latencyUnit: 'ms',
	own: ['flotilla'],
	engines: ['postgres', 'emmett-peers'],
	packages: ['flotilla'],
	otherVersions: async () => ({
		...(await serverVersions()),
		...peerVersions('emmett', ['@event-driven-io/emmett-postgresql']),
	}),
} satisfies Partial<Bench>;
