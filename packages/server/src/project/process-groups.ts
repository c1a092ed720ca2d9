import type { App } from 'flotilla';
import { nearest } from 'flotilla/internal';
import type { ProcessConfig } from '../config/config.ts';

/** The equal processes of one entry of `processes`, with the defaults filled in. */
export interface ProcessGroup {
	readonly name: string;
	readonly services: readonly string[];
	/** Its services that have a database. */
	readonly databases: readonly string[];
	/** CRDTs stay in the data directory, also beside a database server. */
	readonly crdts: boolean;
	/** A gateway with services is the whole app. */
	readonly hasGateway: boolean;
	readonly min: number;
	readonly max: number;
	readonly busy: number;
	readonly waitingSeconds: number | undefined;
	readonly memoryMiB: number;
	readonly requestedCores: number;
	readonly cpus: number;
	/** Set if it has sharded services, and the app has several shards. */
	readonly shard?: GroupShard;
}

/** The shard that a group serves. */
export interface GroupShard {
	readonly number: number;
	/** The sharded services of the group. */
	readonly services: readonly string[];
	/** The entry of `processes` that it comes from. The group of shard 1 has its name and all its services. */
	readonly entry: Pick<ProcessGroup, 'name' | 'hasGateway'>;
}

/** Where the databases of an app are. */
export type Storage = 'sqlite' | 'postgres' | 'replicated';

/** Throws an error about a place in `processes`: `['orders', 'serve']`. */
export type Reject = (path: readonly string[], problem: string) => never;

export const WAYS_OUT =
	'Set `databases` to a PostgreSQL server, or run the whole app on replicated databases.';

/** Fills in the defaults of a valid entry. */
export function groupOf(app: App, name: string, config: ProcessConfig): ProcessGroup {
	const { serve, instances = 1, busy = 0.6, waitingSeconds, cpus = 1 } = config;
	const [min, max] = typeof instances === 'number' ? [instances, instances] : instances;
	const own = app.services.filter(({ contract }) => serve?.includes(contract.name) ?? true);
	return {
		name,
		min,
		max,
		busy,
		waitingSeconds,
		cpus,
		services: own.map(({ contract }) => contract.name),
		databases: own.filter(({ migrations }) => migrations).map(({ contract }) => contract.name),
		crdts:
			config.crdts ??
			own.some(({ uses }) => [...app.features, ...uses].some(({ name }) => name === 'crdts')),
		hasGateway: serve === undefined || serve.length === 0,
		memoryMiB: config.memoryMiB ?? 512 * cpus,
		requestedCores: config.requestedCores ?? 0.25 * cpus,
	};
}

/** Checks the setting `processes` against an app. The group with the gateway comes last. */
export function groupsOf(
	app: App,
	processes: Readonly<Record<string, ProcessConfig>>,
	reject: Reject,
): readonly ProcessGroup[] {
	const known = app.services.map(({ contract }) => contract.name);
	const groups = Object.entries(processes).map(([name, config]) => {
		checkEntry(config, known, (path, problem) => reject([name, ...path], problem));
		checkName(app.name, name, reject);
		return groupOf(app, name, config);
	});
	for (const service of known) {
		const [first, second] = groups.filter(({ services }) => services.includes(service));
		if (first === undefined) reject([], `No process serves '${service}'. Add it to a \`serve\`.`);
		if (second !== undefined) {
			reject(
				[second.name],
				`'${first.name}' serves '${service}' already. Remove it from one of them.`,
			);
		}
	}
	const [gateway, second] = groups.filter(({ hasGateway }) => hasGateway);
	if (gateway === undefined)
		reject([], 'No process has the gateway. Add `gateway: { serve: [] }`.');
	if (second !== undefined)
		reject([second.name], `'${gateway.name}' has the gateway already. Remove one of them.`);
	return [...groups.filter((group) => group !== gateway), gateway];
}

/** One group for each service, and one for the gateway. */
export function separateGroups(app: App): readonly ProcessGroup[] {
	return [
		...app.services.map(({ contract: { name } }) => groupOf(app, name, { serve: [name] })),
		groupOf(app, 'gateway', { serve: [] }),
	];
}

/**
 * Repeats the sharded services of each group for each further shard, as `NAME-shard2`. The gateway stays last.
 *
 * @param further The numbers of the shards after shard 1.
 */
export function onShards(
	app: App,
	groups: readonly ProcessGroup[],
	{ further, reject }: { readonly further: readonly number[]; readonly reject: Reject },
): readonly ProcessGroup[] {
	if (further.length === 0) return groups;
	const sharded = app.services.flatMap((one) => (one.sharded ? one.contract.name : []));
	if (sharded.length === 0) reject([], "'shards' is set, but no service has the option `sharded`.");
	const all = groups.flatMap((entry): readonly ProcessGroup[] => {
		const services = entry.services.filter((name) => sharded.includes(name));
		if (services.length === 0) return [entry];
		const copies = further.map((number) => {
			const name = `${entry.name}-shard${number}`;
			if (groups.some((other) => other.name === name))
				reject([name], `Shard ${number} of '${entry.name}' has this name. Choose another.`);
			const own = { name, services, databases: services, crdts: false, hasGateway: false };
			return { ...entry, ...own, shard: { number, services, entry } };
		});
		return [{ ...entry, shard: { number: 1, services, entry } }, ...copies];
	});
	return all.toSorted((left, right) => Number(left.hasGateway) - Number(right.hasGateway));
}

/** Rejects a group whose instances would each have a separate database. */
export function checkSqlite({ name, max, cpus, databases }: ProcessGroup, reject: Reject): void {
	if (databases.length === 0 || max * cpus === 1) return;
	reject(
		[name, max > 1 ? 'instances' : 'cpus'],
		`${max * cpus} instances of ${databases.join(', ')} need the same data, but SQLite belongs to one instance. ${WAYS_OUT}`,
	);
}

/** Rejects a group whose instances cannot be the members of replicated databases. */
export function checkMembers(
	{ name, hasGateway, min, max, cpus }: ProcessGroup,
	reject: Reject,
): void {
	if (!hasGateway)
		reject(
			[name, 'serve'],
			'A member of replicated databases runs the whole app. Keep one process, without `serve`.',
		);
	if (min !== max || ![3, 5, 7].includes(min))
		reject([name, 'instances'], 'Replicated databases need 3, 5 or 7 members.');
	if (cpus > 1)
		reject([name, 'cpus'], 'A member of replicated databases is one instance. Remove `cpus`.');
}

/** Returns the setting `serve` of a process; `undefined` for the whole app. */
export function serveOf({ services, hasGateway }: ProcessGroup): string | undefined {
	if (services.length === 0) return 'none';
	return hasGateway ? undefined : services.join(',');
}

function checkEntry(config: ProcessConfig, services: readonly string[], reject: Reject): void {
	const { serve = [], instances, requestedCores = 0, cpus = 1 } = config;
	const unknown = serve.find((name) => !services.includes(name));
	if (unknown !== undefined) {
		reject(
			['serve'],
			`The app has no service '${unknown}'. Did you mean '${nearest(unknown, services)}'?`,
		);
	}
	if (config.serve?.length === 0 && config.waitingSeconds !== undefined) {
		reject(['waitingSeconds'], 'No event waits for a gateway. Remove it.');
	}
	if (requestedCores > cpus) {
		reject(['requestedCores'], `${requestedCores} is above \`cpus\`, which is ${cpus}.`);
	}
	if (typeof instances === 'object' && instances[0] > instances[1]) {
		reject(['instances'], `The minimum ${instances[0]} is above the maximum ${instances[1]}.`);
	}
}

/** Labels have 63 characters, and Kubernetes adds 11 to the name of a StatefulSet. */
const NAME_MAX = 52;

/** Rejects a name of a group that Kubernetes does not take. */
export function checkName(app: string, name: string, reject: Reject): void {
	if (name === 'migrate')
		reject([name], 'The job of the migrations has this name. Choose another.');
	const most = NAME_MAX - app.length - 1;
	if (/^[a-z](?:[a-z0-9-]*[a-z0-9])?$/.test(name) && name.length <= most) return;
	reject(
		[name],
		`Kubernetes does not take this name. Use 1 to ${most} of a-z, 0-9 and -, with a letter first and no - last.`,
	);
}
