import type { App } from 'flotilla';
import type { Host, SqlRow } from 'flotilla/engine';
import type { Fleet } from 'flotilla/run';
import { type Kernel, runAs, runOutside } from '../kernel/kernel.ts';
import type { MachineProcess } from '../kernel/process.ts';
import type { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import type {
	Images,
	MachineHooks,
	ReferenceMachine,
	Restart,
} from '../oracles/reference-machine.ts';
import type { PlannedCall } from '../workload/callers.ts';
import type { SimulateOptions } from './options.ts';
import type { SimulatedHardware } from './simulated-hardware.ts';

export interface SingleProcessParts {
	readonly kernel: Kernel;
	readonly name: string;
	readonly services: readonly string[];
	readonly machines: FleetOfMachines;
	readonly hardware: SimulatedHardware;
	readonly fleet: () => Fleet;
	readonly sleep: (ms: number) => Promise<void>;
}

type Methods = Readonly<Record<string, (input: unknown, options: object) => Promise<unknown>>>;

const POLL_EVERY_MS = 5;
const START_WITHIN_MS = 60_000;
const FOREVER_MS = 86_400_000;

/** Returns the options of a run for the oracles: the app in one process, and no faults but those of the schedules. */
export function referenceOptionsOf(options: SimulateOptions): SimulateOptions {
	const { replicated, registry, engine, rollout, only, calls, focus, ...others } = options;
	const entries = Math.max(options.entries ?? 0, options.oracles === 'search' ? 0 : 1);
	const quiet = { faults: 'none', rerunTransactions: 0, warnings: false } as const;
	return { ...others, ...quiet, entries, instances: 'one process' };
}

/** @throws {TypeError} A database of the app cannot be saved as an image. */
export function requireRestorable({ services }: App): void {
	const { contract } = services.find(({ database }) => database?.dialect === 'postgres') ?? {};
	if (contract === undefined) return;
	throw new TypeError(
		`'${contract.name}' declares the dialect 'postgres', and the oracles can restore only SQLite.`,
	);
}

/** The only instance of a simulated world, as the machine of a reference run. */
export class SingleProcess implements ReferenceMachine {
	readonly services: readonly string[];
	hooks: MachineHooks | undefined;
	/** For the next start. */
	rerunsTransactions = false;

	readonly #parts: SingleProcessParts;
	#listeners: ((message: string) => void)[] = [];
	/** The images of the databases that have had no commit since. */
	#images = new Map<string, Uint8Array>();

	constructor(parts: SingleProcessParts) {
		this.#parts = parts;
		this.services = parts.services;
		parts.hardware.beforeDelivery = (subscriber, { event, context }) =>
			this.hooks?.beforeDelivery(`${subscriber} on ${event}`, context);
		for (const service of this.services) this.onCommit(service, () => this.#images.delete(service));
	}

	get events(): number {
		return this.#parts.kernel.trace.count;
	}

	/** Takes the host of each new process. An embedded database would never call the listeners for notifications. */
	watched(host: Host): Host {
		const { databases } = host;
		const open = databases.open.bind(databases);
		databases.open = async (name, options) =>
			Object.assign(await open(name, options), {
				onNotify: (listener: (message: string) => void) => void this.#listeners.push(listener),
			});
		return host;
	}

	rows(service: string, sql: string): readonly SqlRow[] {
		return this.#fileOf(service).committedRows(sql);
	}

	onCommit(service: string, listener: () => void): void {
		this.#fileOf(service).onCommit(listener);
	}

	images(): Images {
		for (const service of this.services)
			this.#images.getOrInsertComputed(service, () => this.#fileOf(service).serialize());
		return new Map(this.#images);
	}

	replace(images: Images): void {
		runOutside(() => {
			for (const [service, image] of images) {
				if (this.#images.get(service) !== image) this.#fileOf(service).replace(image);
				this.#images.set(service, image);
			}
		});
	}

	async restart({ images, idGapOf, rerunsTransactions = false }: Restart): Promise<void> {
		const { machines, name, sleep } = this.#parts;
		machines.crash(name, 'crash');
		this.#listeners = [];
		this.rerunsTransactions = rerunsTransactions;
		runOutside(() => {
			for (const [service, image] of images ?? []) {
				if (this.#images.get(service) !== image) this.#fileOf(service).returnTo(image);
				this.#images.set(service, image);
			}
			if (idGapOf !== undefined) this.#skipIds(idGapOf);
		});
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

	#fileOf(service: string) {
		return this.#parts.hardware.embeddedFile(this.#parts.name, service);
	}

	#skipIds(gapOf: (index: number) => number): void {
		let index = 0;
		for (const service of this.services) {
			const tables = this.rows(
				service,
				"select name from sqlite_schema where type = 'table' and sql like '%autoincrement%' and name not like 'flotilla%'",
			);
			if (tables.length === 0) continue;
			const connection = this.#fileOf(service).connect();
			for (const table of tables) {
				const values = [BigInt(gapOf(index++)), String(table.name)];
				if (
					connection
						.prepare('update sqlite_sequence set seq = seq + ? where name = ?')
						.run(values) === 0
				)
					connection.prepare('insert into sqlite_sequence (seq, name) values (?, ?)').run(values);
			}
		}
	}
}
