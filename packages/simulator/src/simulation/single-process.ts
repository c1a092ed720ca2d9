import type { Host, SqlRow } from 'flotilla/engine';
import type { Fleet } from 'flotilla/run';
import { type Kernel, runAs, runOutside } from '../kernel/kernel.ts';
import type { MachineProcess } from '../kernel/process.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import type {
	Image,
	Images,
	MachineHooks,
	ReferenceMachine,
	Restart,
	StoredTable,
} from '../oracles/reference-machine.ts';
import type { PlannedCall } from '../workload/callers.ts';
import type { SimulateOptions } from './options.ts';
import { PostgresReference } from './postgres-reference.ts';
import type { ReferenceDatabase } from './reference-database.ts';
import type { SimulatedHardware } from './simulated-hardware.ts';
import { SqliteReference } from './sqlite-reference.ts';

export interface SingleProcessParts {
	readonly kernel: Kernel;
	readonly name: string;
	readonly services: readonly string[];
	readonly machines: FleetOfMachines;
	readonly hardware: SimulatedHardware;
	readonly network: SimulatedNetwork;
	readonly fleet: () => Fleet;
	readonly sleep: (ms: number) => Promise<void>;
}

type Methods = Readonly<Record<string, (input: unknown, options: object) => Promise<unknown>>>;

const POLL_EVERY_MS = 5;
const START_WITHIN_MS = 60_000;
const FOREVER_MS = 86_400_000;
/** An event takes more than twice the CPU time if PGlite runs the statements. */
const POSTGRES_EVENT_WEIGHT = 2;

/** Returns the options of a run for the oracles: the app in one process, and no faults but those of the schedules. */
export function referenceOptionsOf(options: SimulateOptions): SimulateOptions {
	const { shards, replicated, registry, engine, rollout, only, calls, focus, ...others } = options;
	const entries = Math.max(options.entries ?? 0, options.oracles === 'search' ? 0 : 1);
	const quiet = { faults: 'none', rerunTransactions: 0, warnings: false } as const;
	return { ...others, ...quiet, entries, instances: 'one process' };
}

/** The only instance of a simulated world, as the machine of a reference run. */
export class SingleProcess implements ReferenceMachine {
	readonly services: readonly string[];
	hooks: MachineHooks | undefined;
	/** For the next start. */
	rerunsTransactions = false;

	readonly #parts: SingleProcessParts;
	readonly #databases: ReadonlyMap<string, ReferenceDatabase>;
	readonly #eventWeight: number;
	#listeners: ((message: string) => void)[] = [];
	/** The images of the databases that have had no commit since. */
	readonly #images = new Map<string, Image>();

	constructor(parts: SingleProcessParts) {
		this.#parts = parts;
		this.services = parts.services;
		this.#databases = new Map(this.services.map((service) => [service, this.#open(service)]));
		const hasPostgres = this.services.some((service) => parts.hardware.serverOf(service));
		this.#eventWeight = hasPostgres ? POSTGRES_EVENT_WEIGHT : 1;
		parts.hardware.beforeDelivery = (subscriber, { event, context }) =>
			this.hooks?.beforeDelivery(`${subscriber} on ${event}`, context);
		for (const service of this.services) this.onCommit(service, () => this.#images.delete(service));
	}

	get events(): number {
		return this.#parts.kernel.trace.count * this.#eventWeight;
	}

	/** Takes the host of each new process. No other process exists that could call the listeners for notifications. */
	watched(host: Host): Host {
		const { databases } = host;
		const open = databases.open.bind(databases);
		databases.open = async (name, options) =>
			Object.assign(await open(name, options), {
				onNotify: (listener: (message: string) => void) => void this.#listeners.push(listener),
			});
		return host;
	}

	tablesOf(service: string): readonly StoredTable[] {
		return runOutside(() => this.#databaseOf(service).tables());
	}

	rows(service: string, sql: string): readonly SqlRow[] {
		return this.#databaseOf(service).rows(sql);
	}

	onCommit(service: string, listener: () => void): void {
		this.#databaseOf(service).onCommit(listener);
	}

	images(): Images {
		for (const [service, database] of this.#databases)
			this.#images.getOrInsertComputed(service, () => runOutside(() => database.save()));
		return new Map(this.#images);
	}

	replace(images: Images): void {
		for (const [service, image] of images) {
			const { changesWithoutCommit } = this.#databaseOf(service);
			if (changesWithoutCommit || this.#images.get(service) !== image) runOutside(image);
			this.#images.set(service, image);
		}
	}

	async restart({ images, idGapOf, rerunsTransactions = false }: Restart): Promise<void> {
		const { machines, name, sleep } = this.#parts;
		machines.crash(name, 'crash');
		this.#listeners = [];
		this.rerunsTransactions = rerunsTransactions;
		if (images !== undefined) this.replace(images);
		let index = 0;
		for (const [service, database] of this.#databases) {
			runOutside(() => database.forgetProcess());
			if (idGapOf === undefined) continue;
			if (runOutside(() => database.skipIds(() => idGapOf(index++)))) this.#images.delete(service);
		}
		machines.restart(name);
		for (let ms = 0; !machines.machine(name).ready; ms += POLL_EVERY_MS) {
			if (ms > START_WITHIN_MS)
				throw new TypeError(
					`The app did not start again: ${machines.machine(name).startError?.text}`,
				);
			await sleep(POLL_EVERY_MS);
		}
	}

	freeze(): void {
		this.#parts.machines.pause(this.#parts.name, FOREVER_MS);
	}

	setWallMs(ms: number): void {
		this.#parts.kernel.skippedMs += Math.round(ms - Date.now());
	}

	/** An empty notification means that any other one may have been lost. */
	wake(): void {
		for (const listener of this.#listeners) runAs(this.#process, () => listener(''));
	}

	async call({ target, input, principal, idempotencyKey }: PlannedCall): Promise<unknown> {
		const { name, kind } = target.operation;
		return await runAs(this.#process, () => {
			const client: unknown = this.#parts
				.fleet()
				.client(target.contract, principal && { principal });
			return (client as Methods)[name]?.(input, kind === 'command' ? { idempotencyKey } : {});
		});
	}

	get #process(): MachineProcess {
		return this.#parts.machines.machine(this.#parts.name).process as MachineProcess;
	}

	#databaseOf(service: string): ReferenceDatabase {
		return this.#databases.get(service) as ReferenceDatabase;
	}

	#open(service: string): ReferenceDatabase {
		const { hardware, network, name } = this.#parts;
		const server = hardware.serverOf(service);
		if (server === undefined) return new SqliteReference(hardware.embeddedFile(name, service));
		network.setDistance(name, server.name, 0);
		return new PostgresReference(server, service);
	}
}
