import { type App, type Principal, sql } from 'flotilla';
import type { SqlRow, SqlStatement } from 'flotilla/engine';
import { messageOf } from '../kernel/assertions.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { MachineProcess } from '../kernel/process.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import { loadMover, type MachineApp } from '../machine/machine-app.ts';
import { HOME_SHARD, shardOfMachine } from '../machine/shard-names.ts';
import type { LoadOptions } from '../modules/load-options.ts';
import { recordedDatabases } from '../recording/recorded-database.ts';
import { Movers, type MoverTool } from '../scenario/movers.ts';
import type { World } from '../scenario/scenario.ts';
import { TENANTS } from '../workload/principals.ts';
import { mergedShards } from './merged-shards.ts';
import type { Observer } from './observer.ts';
import type { RunPhases } from './run-phases.ts';
import type { ShardLayout } from './shard-layout.ts';
import type { SimulatedHardware } from './simulated-hardware.ts';

interface SimulatedShardsParts {
	readonly kernel: Kernel;
	readonly app: App;
	readonly load: LoadOptions;
	readonly layout: ShardLayout;
	readonly world: Pick<World, 'eventually'> & Pick<RunPhases, 'fail'>;
	readonly machines: FleetOfMachines;
	readonly hardware: SimulatedHardware;
	readonly observer: Observer;
}

/** A query that forgets its tenant leaks only the rows of its own shard, so in these runs the tenants begin on one. */
const TOGETHER_SHARE = 0.25;

const allPlacements = sql`select tenant, shard from flotilla_placements order by tenant`;

/** The services of a run that have several shards. */
export class SimulatedShards {
	readonly movers: Movers;
	readonly #parts: SimulatedShardsParts;

	constructor(parts: SimulatedShardsParts) {
		const { kernel, app, layout, world, machines, observer } = parts;
		this.#parts = parts;
		const movers = new Movers({
			kernel,
			machines,
			services: app.services.filter(({ contract }) => layout.spread.includes(contract.name)),
			shards: layout.numbers,
			load: (process) => this.#toolOf(process),
			placements: (service) => this.placements(service),
			onChange: () => observer.recording.activity++,
			onLastingRejection: (error) => observer.warn('a tenant cannot move', messageOf(error)),
			onError: (error) => world.fail('crash', 'the move of a tenant', messageOf(error)),
		});
		this.movers = movers;
		world.eventually('every move of a tenant ends', () => {
			if (!movers.isIdle) throw new Error(movers.lastError ?? 'its command does not return');
			return layout.spread.flatMap((service) =>
				parts.hardware.rows(service, sql`select * from flotilla_moves`),
			);
		});
	}

	/** The options of `run()` that make a process serve the shard of its machine. */
	optionsOf(process: MachineProcess): MachineApp['shardsWith'] {
		const { layout, hardware, observer } = this.#parts;
		const { machine } = process;
		return (engine) => {
			const others = layout.numbers
				.filter((shard) => shard !== HOME_SHARD)
				.map((shard) => {
					const servers = hardware.serversOf(shard, process, engine);
					return [shard, { databases: recordedDatabases(servers, observer.recording, machine) }];
				});
			return { shard: shardOfMachine(machine), shards: Object.fromEntries(others) };
		};
	}

	/** See `mergedShards`; `undefined` for a service with one database. */
	merged(service: string): ((statement: SqlStatement) => readonly SqlRow[]) | undefined {
		const { app, layout, hardware } = this.#parts;
		const sharding = app.services.find(({ contract }) => contract.name === service)?.sharded;
		if (sharding === undefined || !layout.spread.includes(service)) return undefined;
		const shards = layout.numbers.map(
			(shard) => (statement: SqlStatement) => hardware.rows(service, statement, shard),
		);
		return mergedShards(shards, hardware.dialectOf(service), sharding);
	}

	/**
	 * Reads the shard of each tenant in the map of a service.
	 *
	 * @throws {TypeError} It has only one shard.
	 */
	placements(service: string): ReadonlyMap<string, number> {
		const { layout, hardware } = this.#parts;
		if (!layout.spread.includes(service))
			throw new TypeError(
				`'${service}' has no shards. These services have: ${layout.spread.join(', ')}.`,
			);
		const rows = hardware.rows(service, allPlacements);
		return new Map(rows.map(({ tenant, shard }) => [String(tenant), Number(shard)]));
	}

	/** Pins the new tenants of a workload to one shard after another. The hash of the map might put them all on one. */
	async spread(principals: readonly Principal[] | undefined): Promise<void> {
		const { kernel, layout } = this.#parts;
		const random = kernel.chance.stream('shards of the workload');
		const step = random.next() < TOGETHER_SHARE ? 0 : 1;
		let index = Math.floor(random.next() * layout.numbers.length);
		for (const tenant of new Set(principals?.flatMap((one) => one.tenant ?? []) ?? TENANTS)) {
			if (layout.spread.some((service) => this.placements(service).has(tenant))) continue;
			await this.movers.move(tenant, layout.numbers[index % layout.numbers.length] as number);
			index += step;
		}
	}

	async #toolOf(process: MachineProcess): Promise<MoverTool> {
		const { load, hardware } = this.#parts;
		const modules = await loadMover(load);
		return {
			commands: modules,
			open: ({ contract, database: declaration }, shard) =>
				hardware
					.serversOf(shard, process, modules)
					.open(contract.name, { directory: '', isTool: true, declaration }),
		};
	}
}
