// `npm run evidence -- NAME`: experiments that take minutes. Each prints lines of JSON.
import { parseArgs } from 'node:util';
import { flotillaPostgres, flotillaSaga } from './checkout/shop-kinds.ts';
import { costsBySize } from './event-store/log-size.ts';
import { emmett, ofEventStores, onPostgres } from './event-store/systems.ts';
import { raceWriters } from './event-store/writers.ts';
import { runWithEngines } from './harness/with-engines.ts';
import { clusterEngines, kubernetes } from './kubernetes/experiment.ts';
import { joinPods } from './mesh/pods.ts';
import { shopInMesh } from './mesh/shop-in-mesh.ts';
import { overload } from './overload/overload.ts';
import { regions } from './regions/experiment.ts';
import { killSagas } from './saga/kill.ts';
import { bench as sagaBench, systems } from './saga.ts';
import { autoscaling } from './scaling/autoscaling.ts';
import { capacity } from './scaling/capacity.ts';
import { workers } from './scaling/workers.ts';

const usage = `npm run evidence -- writers
    16 writers append for 60 s on PostgreSQL. Counts the events that a reader skips, also on Emmett.
npm run evidence -- workers
    The calls a second of a service that computes, with \`cpus: 2\` against 1. Needs two idle cores.
npm run evidence -- autoscaling [--short]
    Doubles the load on \`flotilla up\`. Unless --short, counts failed calls on the way down, which takes 6 minutes.
npm run evidence -- capacity
    Compares the plans of \`flotilla capacity\` with the cores that the shop uses at three rates.
npm run evidence -- kubernetes [--only postgres|replicated|compose] [--reuse-images]
    Runs the shop's image and generated files on a real kubelet and on Compose. Counts failed calls and lost orders
    during rollouts, rollbacks, deleted pods and scaling. Needs root, version 1 of control groups, and
    \`npm run engines -- ${clusterEngines.join(' ')}\` first.
npm run evidence -- log-size [--postgres] [--short]
    Costs and memory with 10,000, 1 million and (unless --short) 10 million events. Needs 7 GB of disk.
npm run evidence -- mesh [--short]
    Counts failed calls of the shop while its authority is replaced, its control plane is dead for 10 minutes (--short: 10 s), and a rule is withdrawn.
npm run evidence -- mesh-pods
    Joins a mesh with good and bad tokens of service accounts. Needs the engines kubernetes and etcd.
npm run evidence -- overload [--postgres | --write]
    Offers the shop three times its capacity for 30 s: in one process, or in a process each on PostgreSQL. --write replaces the plot.
npm run evidence -- regions
    Runs an app in two regions, 200 ms apart, through a partition and a failover. Measures each consistency level, and checks the history.
npm run evidence -- sagas
    Kills 100 sagas halfway. Counts lost sagas and repeated steps, also on Restate and DBOS.`;

async function writers(): Promise<void> {
	for (const system of [onPostgres, emmett]) {
		let endMs: number | undefined;
		const shouldContinue = (): boolean => {
			endMs ??= performance.now() + 60_000;
			return performance.now() < endMs;
		};
		const missing = system.missing?.();
		const counts = missing === undefined ? await raceWriters(system, shouldContinue) : undefined;
		console.log(JSON.stringify({ subject: system.subject, missing, ...counts }));
		if (system === onPostgres && (counts?.skipped !== 0 || counts.repeated !== 0))
			process.exitCode = 1;
	}
}

async function logSize(): Promise<void> {
	const sizes = [10_000, 1_000_000, ...(values.short ? [] : [10_000_000])];
	for await (const costs of costsBySize(sizes, values.postgres)) console.log(JSON.stringify(costs));
}

async function sagas(): Promise<void> {
	for (const { subject, database, ...listed } of systems) {
		const missing = listed.missing?.();
		const counts =
			missing === undefined ? await killSagas(listed.system, listed.onPostgres) : undefined;
		console.log(JSON.stringify({ subject, database, missing, ...counts }));
		if (subject === 'Flotilla' && counts?.lost !== 0) process.exitCode = 1;
	}
}

async function mesh(): Promise<void> {
	const plan = values.short
		? { certificateSeconds: 60, outageMs: 10_000 }
		: { certificateSeconds: 1_500, outageMs: 600_000 };
	console.error(
		`This waits for new certificates, which last ${plan.certificateSeconds} s, and for an outage of ${plan.outageMs / 1_000} s.`,
	);
	const counts = await shopInMesh({ ...plan, delayMs: 250 });
	console.log(JSON.stringify(counts));
	if (counts.failures.length > 0) process.exitCode = 1;
}

async function overloadShop(): Promise<void> {
	const picture = new URL('../../docs/pictures/overload.svg', import.meta.url);
	const holds = values.postgres
		? await overload(flotillaPostgres)
		: await overload(flotillaSaga, values.write ? picture : undefined);
	if (!holds) process.exitCode = 1;
}

const flag = { type: 'boolean', default: false } as const;
const { values, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		postgres: flag,
		short: flag,
		write: flag,
		only: { type: 'string', multiple: true },
		'reuse-images': flag,
	},
});
const experiment = new Map([
	['writers', { run: writers, engines: ofEventStores.engines }],
	['workers', { run: workers, engines: [] }],
	['autoscaling', { run: () => autoscaling(values.short), engines: [] }],
	['capacity', { run: capacity, engines: [] }],
	[
		'kubernetes',
		{ run: () => kubernetes(values.only, values['reuse-images']), engines: clusterEngines },
	],
	['log-size', { run: logSize, engines: values.postgres ? ofEventStores.engines : [] }],
	['mesh-pods', { run: joinPods, engines: ['kubernetes', 'etcd'] }],
	['mesh', { run: mesh, engines: [] }],
	['overload', { run: overloadShop, engines: values.postgres ? ['postgres'] : [] }],
	['regions', { run: regions, engines: ['postgres'] }],
	['sagas', { run: sagas, engines: sagaBench.engines ?? [] }],
]).get(positionals.join(' '));
if (experiment === undefined) {
	console.error(usage);
	process.exit(2);
}
process.exitCode = runWithEngines(experiment.engines);
if (process.exitCode === undefined) await experiment.run();
