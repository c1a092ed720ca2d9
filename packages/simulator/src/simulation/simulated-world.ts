import { type App, type Client, type Contract, type ErrorCode, isFlotillaError } from 'flotilla';
import type { AdminPage, AdminRequest } from 'flotilla/admin';
import type { SqlStatement } from 'flotilla/engine';
import type { Resource } from 'flotilla/feature';
import type { TextFile } from 'flotilla/files';
import { describeFrames, rejectUnknownOptions, resourcesOf } from 'flotilla/internal';
import type { ReplicatedOptions } from 'flotilla/replication';
import { type Endpoint, type Fleet, type Registry, staticRegistry } from 'flotilla/run';
import { resourceDouble } from 'flotilla/testing';
import {
	type FailureKind,
	framesOf,
	messageOf,
	type ReadRows,
	violationOf,
	withRemedy,
} from '../kernel/assertions.ts';
import { faultScope } from '../kernel/fault-decisions.ts';
import { type Kernel, runAs, type SimulatedProcess } from '../kernel/kernel.ts';
import { type MachineClock, MachineProcess, traced } from '../kernel/process.ts';
import { type AnyApiHandlers, addApiDouble, doubledContracts } from '../machine/api-doubles.ts';
import { FleetOfMachines } from '../machine/fleet-of-machines.ts';
import { LogBook } from '../machine/logs.ts';
import type { Role } from '../machine/machine.ts';
import { start } from '../machine/machine-app.ts';
import { formerInstance, registryViewOf } from '../machine/registry-view.ts';
import { addResourceDouble } from '../machine/resource-doubles.ts';
import { shardName } from '../machine/shard-names.ts';
import { SimulatedBroker } from '../machine/simulated-broker.ts';
import {
	apiOf,
	originOf,
	resourceOrigin,
	WebDoubles,
	type WebHandler,
} from '../machine/web-doubles.ts';
import type { LoadOptions } from '../modules/load-options.ts';
import { SimulatedNetwork } from '../network/simulated-network.ts';
import { OracleRun } from '../oracles/oracle-run.ts';
import { type CallSite, captureCallSite } from '../recording/call-site.ts';
import { recordedDatabases } from '../recording/recorded-database.ts';
import { textOf } from '../recording/recording.ts';
import { isFailedRequest } from '../recording/records.ts';
import { idempotencyKeyOf, targetOf } from '../recording/request-traits.ts';
import { CallMonitor } from '../scenario/call-monitor.ts';
import { clientOn } from '../scenario/client-of.ts';
import { CrashDetector } from '../scenario/crash-detector.ts';
import { Nemesis } from '../scenario/nemesis.ts';
import type { ClientOptions, Effort, FaultsByHand, Scenario, World } from '../scenario/scenario.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { AimedFaults } from '../workload/aimed-faults.ts';
import { GuessedDoubles } from '../workload/doubles/guessed-doubles.ts';
import { GuessedResponses } from '../workload/doubles/guessed-responses.ts';
import { LaggingSubscriptions } from '../workload/lagging-subscriptions.ts';
import { usesTenants } from '../workload/uses-tenants.ts';
import { Workload } from '../workload/workload.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { notingInvalidSql } from './check-mistakes.ts';
import { faultsByHand } from './faults-by-hand.ts';
import { invalidSettingsText } from './invalid-settings.ts';
import { NewEvents } from './new-events.ts';
import { Observer } from './observer.ts';
import { defaults, type SimulateOptions } from './options.ts';
import type { PostgresServers } from './postgres-servers.ts';
import { readRows } from './read-rows.ts';
import type { Report } from './report.ts';
import { rollOut } from './rollout.ts';
import { RunPhases } from './run-phases.ts';
import { requireArgument, requireMachineLists, requireShard } from './scenario-arguments.ts';
import type { ShardLayout } from './shard-layout.ts';
import { SimulatedHardware } from './simulated-hardware.ts';
import { SimulatedShards } from './simulated-shards.ts';
import { SingleProcess } from './single-process.ts';
import type { StartingPoint } from './starting-point.ts';

export interface WorldParts {
	readonly kernel: Kernel;
	readonly app: App;
	/** The names of the services in all versions of the app. */
	readonly services: readonly string[];
	/** The URLs of the module with the app. Both are the same unless the run includes an upgrade. */
	readonly urls: { readonly old: string; readonly new: string };
	readonly load: LoadOptions;
	readonly options: SimulateOptions;
	/** Whether the simulation has asked for several instances, even if a run of the oracles has only one. */
	readonly hasInstances: boolean;
	readonly scenario: Scenario;
	readonly layout: ShardLayout;
	readonly postgres: PostgresServers;
	/** Absent if the databases start empty. */
	readonly startingPoint: StartingPoint | undefined;
}

/** The port of every instance. Each is on a separate machine. */
const transportPort = 7_400;
const memberPort = 7_500;

/** The fleet rejects connections without this token. */
const FLEET_TOKEN = 'the token of the simulated fleet';

const LOG_RECORDS = 500;
/** The share of instances that are rolled back once during an upgrade. */
const ROLLBACK_SHARE = 0.5;
/** The average delay between the attempts of `retry`. */
const RETRY_EVERY_MS = 250;

/** Errors that a retry cannot repair. */
const hopeless: ReadonlySet<string> = new Set<ErrorCode>([
	'FLOTILLA_INPUT_INVALID',
	'FLOTILLA_UNAUTHENTICATED',
	'FLOTILLA_FORBIDDEN',
	'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
	'FLOTILLA_NONDETERMINISTIC_RETRY',
	'FLOTILLA_EXTERNAL_IN_DOUBT',
]);

/** The codes with which a version rejects the data of a newer one. */
const outdated: ReadonlySet<string> = new Set<ErrorCode>([
	'FLOTILLA_DATA_NEWER',
	'FLOTILLA_MIGRATION_CHANGED',
]);

/** Implements `World`: machines, network, databases, and the scenario. */
export class SimulatedWorld implements World {
	readonly seed: number;
	readonly random: World['random'];
	readonly faults: FaultsByHand;
	readonly broker: SimulatedBroker;
	readonly #parts: WorldParts;
	readonly #kernel: Kernel;
	readonly #network: SimulatedNetwork;
	readonly #machines: FleetOfMachines;
	readonly #doubles: WebDoubles;
	readonly #hardware: SimulatedHardware;
	readonly #registry: Registry;
	/** The running app of each machine, once it has started. */
	readonly #fleets = new Map<string, Fleet>();
	readonly #log: LogBook;
	readonly #nemesis: Nemesis;
	/** Present if the run has several shards. */
	#shards: SimulatedShards | undefined;
	readonly #monitor: CallMonitor;
	readonly #observer: Observer;
	/** Present once a generated workload has begun. */
	#guesses: GuessedDoubles | undefined;
	#aimed: AimedFaults | undefined;
	/** Both are present only in a run of the oracles. */
	#single: SingleProcess | undefined;
	#oracles: OracleRun | undefined;
	#generatedKeys = 0;
	readonly #newEvents: NewEvents;
	readonly #crashes: CrashDetector;
	readonly #phases: RunPhases;
	readonly #process: MachineProcess;
	readonly #livenessChecks = new Map<string, () => unknown>();
	/** Those of them that a workload also checks before it skips time. */
	readonly #idleChecks = new Map<string, () => unknown>();
	/** The invariants that no commit has followed. */
	readonly #unchecked = new Set<() => void>();
	readonly #sometimes = new Map<string, number>();
	#isRolledOut = (): boolean => true;
	#rolloutCalls = 0;
	/** Whether a fault by hand has struck, or a machine has changed its version. */
	#isDisturbed = false;
	readonly #newVersion = new Set<string>();
	readonly #clients: string[] = [];
	#nextClient = 0;
	/** The number of pending calls of `times` and `retry`. */
	#open = 0;
	#lastRejection: string | undefined;

	constructor(parts: WorldParts) {
		const { kernel, options } = parts;
		const { forMs = defaults.forMs, settleMs = defaults.settleMs, entries = 0 } = options;
		this.#parts = parts;
		this.#kernel = kernel;
		this.seed = kernel.seed;
		this.#process = new MachineProcess(kernel, 'scenario', 0, { offsetMs: 0, drift: 0 });
		this.random = traced(kernel, kernel.chance.stream('scenario'));
		this.#log = new LogBook(kernel, LOG_RECORDS);
		this.#crashes = new CrashDetector({
			kernel,
			expected: options.expectedErrors ?? [],
			isDisturbed: () => this.#isDisturbed,
		});
		this.#network = new SimulatedNetwork({
			kernel,
			zoneOf,
			messages: entries,
			describeBytes: describeFrames,
		});
		this.#doubles = new WebDoubles(kernel, this.#network);
		for (const listed of resourcesOf(parts.app).filter((one) => one['~double']))
			addResourceDouble(this.#doubles, listed);
		this.broker = new SimulatedBroker(this.#doubles, (ms) => this.sleep(ms));
		this.#monitor = new CallMonitor(parts.app, (message) =>
			this.fail('always', 'a response belongs to its request', message),
		);
		this.#monitor.hasEarlierResponses = parts.startingPoint !== undefined;
		this.#newEvents = new NewEvents(parts.app);
		const rows = (service: string, statement: SqlStatement) =>
			parts.layout
				.shardsOf(service)
				.flatMap((shard) => this.#hardware.rows(service, statement, shard));
		const appUrlOf = (machine: string) => this.#urlFor(machine);
		const appUrls = [parts.urls.old, parts.urls.new];
		this.#observer = new Observer({ kernel, app: parts.app, options, appUrls, appUrlOf, rows });
		if (parts.startingPoint)
			this.#observer.recording.earlierTraces = parts.startingPoint.data.traces;
		this.#log.onRecord = (record) => this.#observer.recording.logged(record);
		const replicated = Boolean(options.replicated);
		kernel.skipsMonotonic = replicated;
		const embedded = replicated || options.instances === 'one process';
		this.#hardware = new SimulatedHardware({
			kernel,
			network: this.#network,
			log: this.#log,
			recording: this.#observer.recording,
			embedded,
			replicated,
			postgres: parts.postgres,
			hasInstantServers: options.oracles !== undefined,
			restored: parts.startingPoint,
			fail: (process, how) => this.#machines.fail(process, how),
			onHandlerError: (process, handler, error) => this.#checkHandler(process, handler, error),
		});
		this.#machines = new FleetOfMachines({
			kernel,
			network: this.#network,
			died: (machine, process, how) => this.#hardware.died(machine, process, how),
			diskTaken: (process) => this.#hardware.diskTaken(process),
		});
		this.#registry = this.#makeRegistry();
		this.#nemesis = new Nemesis(kernel, this.#machines);
		this.#phases = new RunPhases(this.#target(), this.#process, { forMs, settleMs });
		this.faults = faultsByHand(kernel, this.#machines, {
			struck: () => {
				if (this.#oracles !== undefined)
					throw new TypeError('The scenario injects faults during its workload.');
				this.#isDisturbed = true;
			},
			heal: () => this.#phases.heal(),
		});
	}

	/** Adds the machines and schedules the run. */
	start(): void {
		const { app, options, layout } = this.#parts;
		const databases = app.services
			.filter(({ migrations }) => migrations !== undefined)
			.map(({ contract }) => contract.name);
		if (options.registry === 'database') databases.push('flotilla-registry');
		for (const name of databases) {
			for (const shard of layout.shardsOf(name)) {
				const server = this.#hardware.addDatabase(name, shard);
				if (server !== undefined) this.#machines.addServer(server);
			}
			if (!options.replicated) continue;
			this.eventually(`all copies of ${name} are equal`, () =>
				this.#hardware.copiesOf(name).checkEqual(),
			);
		}
		if (options.oracles) this.#single = this.#singleProcess(databases);
		for (const [name, serve] of this.#places()) {
			this.#hardware.addJournals(name, serve);
			this.#addMachine(name, 'instance', serve);
		}
		for (let number = 1; number <= (options.clients ?? defaults.clients); number++) {
			const name = `client-${number}`;
			this.#clients.push(name);
			this.#addMachine(name, 'client', []);
		}
		if (layout.spread.length > 0) {
			this.#shards = new SimulatedShards({
				...this.#parts,
				world: this,
				machines: this.#machines,
				hardware: this.#hardware,
				observer: this.#observer,
			});
		}
		this.#phases.start();
	}

	#singleProcess(services: readonly string[]): SingleProcess {
		const [[name]] = this.#places() as [[string, undefined]];
		return new SingleProcess({
			kernel: this.#kernel,
			name,
			services,
			machines: this.#machines,
			hardware: this.#hardware,
			network: this.#network,
			fleet: () => this.#fleets.get(name) as Fleet,
			sleep: (ms) => this.sleep(ms),
		});
	}

	/** @param serve The services that its processes run; all when `undefined`. */
	#addMachine(name: string, role: Role, serve: readonly string[] | undefined): void {
		const start = async (process: MachineProcess): Promise<Fleet> => {
			try {
				return await this.#startApp(process, role, serve);
			} catch (error) {
				this.#checkStart(name, error);
				throw error;
			}
		};
		this.#machines.add({ name, role, clock: drawClock(this.#kernel, name), start });
	}

	async #startApp(
		process: MachineProcess,
		role: Role,
		serve: readonly string[] | undefined,
	): Promise<Fleet> {
		const { machine } = process;
		const { load, options } = this.#parts;
		const isNew = this.#newVersion.has(machine);
		const single = role === 'instance' ? this.#single : undefined;
		const onRun = (): void => {
			if (isNew && !this.#isRolledOut()) this.#rolloutCalls++;
		};
		const fleet = await start({
			appUrl: this.#urlFor(machine),
			watched: (app, { currentContext }) => {
				const observed = this.#observer.watched(app, { machine, currentContext });
				return this.#monitor.watched(isNew ? this.#newEvents.watched(observed) : observed, onRun);
			},
			watchDatabases: (databases) =>
				recordedDatabases(databases, this.#observer.recording, machine),
			load,
			serve,
			settings: options.settings,
			limits: options.limits,
			encryptionKey: options.encryptionKey,
			rerunTransactions: single?.rerunsTransactions
				? 1
				: (options.rerunTransactions ?? defaults.rerunTransactions),
			isStateless: role === 'client' || options.instances !== 'one process',
			group: options.replicated && role === 'instance' ? this.#groupOf(machine, serve) : undefined,
			shardsWith: this.#shards?.optionsOf(process),
			hostWith: (engine) => {
				const host = this.#hardware.hostOf(process, role, engine);
				return single?.watched(host) ?? host;
			},
			brokerWith: ({ clock }) => this.broker.of(process, clock),
			transport: {
				...(options.registry === undefined && {
					registry: registryViewOf(this.#kernel, process, this.#registry),
				}),
				token: FLEET_TOKEN,
				instance: machine,
				...(role === 'instance' && { listen: { host: machine, port: transportPort } }),
			},
		});
		this.#fleets.set(machine, fleet);
		return fleet;
	}

	/** The machines that run the same services form a group. */
	#groupOf(member: string, serve: readonly string[] | undefined): ReplicatedOptions {
		const places = this.#places().filter(([, other]) => other?.[0] === serve?.[0]);
		return {
			member,
			members: Object.fromEntries(places.map(([name]) => [name, `${name}:${memberPort}`])),
			protocol: this.#parts.options.replicated === 'paxos' ? 'paxos' : 'raft',
			// Real logs are too long for a run to see a snapshot.
			snapshotAfterEntries: [undefined, 30, 300][this.seed % 3],
		};
	}

	get done(): boolean {
		return this.#phases.done;
	}

	/** Returns the parts of the report that the kernel does not have. Call it after the run, and before `close`. */
	conclude(): Omit<
		Report,
		'seed' | 'traceHash' | 'checkpoints' | 'faults' | 'events' | 'virtualMs' | 'realMs' | 'entries'
	> {
		return {
			...this.#observer.conclude(this.#phases.failures, this.#hardware.states),
			hasFailedToStart: this.#phases.hasFailedToStart,
			isGenerated: this.#guesses !== undefined,
			...(this.#oracles && { oracles: this.#oracles.report }),
			sometimes: Object.fromEntries(this.#sometimes),
			operations: this.#monitor.runs,
			states: this.#hardware.states,
			...(this.#parts.options.rollout && { rolloutCalls: this.#rolloutCalls }),
			messages: this.#network.messages,
			logs: this.#log.records,
		};
	}

	/** Frees all resources. */
	close(): void {
		this.#hardware.close();
	}

	fail(kind: FailureKind, name: string, message: string): void {
		this.#phases.fail(kind, name, message);
	}

	/** Implements `fetch` for processes: sends requests to the doubles of the scenario. */
	fetch(
		process: SimulatedProcess,
		request: Request,
		body?: string,
		site?: CallSite,
	): Promise<Response> {
		const { recording, coverage } = this.#observer;
		const action = recording.act({
			kind: 'fetch',
			target: targetOf(request, body),
			input: undefined,
			options: idempotencyKeyOf(request.headers, body),
			...(site && { site }),
		});
		this.#guesses?.serve(request, action);
		const guessed = action && this.#guesses?.originOf(action);
		if (guessed !== undefined) coverage.guessed(apiOf(guessed) ?? guessed);
		const aimed = this.#aimed;
		const failure = action && aimed?.failureOf(action);
		const send = (): Promise<Response> => this.#doubles.fetch(process, request);
		const sending = failure ?? this.#single?.hooks?.fetch(send) ?? send();
		if (action !== undefined) {
			action.isStopped = failure !== undefined;
			void recording.ending(action, () => sending);
		}
		const responding = this.#crashes.watched(process, sending);
		if (this.#guesses === undefined || action === undefined || failure !== undefined)
			return responding;
		return responding.then((response) => {
			this.#guesses?.watch(action, response);
			aimed?.responded(action);
			return response;
		});
	}

	// The interface of a scenario.

	double(server: string | Contract, handlers: object): { readonly machine: string } {
		if (typeof server === 'string') {
			requireArgument('double', 'a function', handlers, typeof handlers === 'function');
			this.#doubles.add(server, handlers as WebHandler);
			return { machine: server };
		}
		const served = doubledContracts(this.#parts.app).find(({ name }) => name === server.name);
		if (served === undefined) {
			throw new TypeError(
				`The app has no externalApi() of '${server.name}'. To replace a service, list double() of 'flotilla/testing' in the app.`,
			);
		}
		addApiDouble(this.#doubles, served, handlers as AnyApiHandlers);
		return { machine: originOf(server) };
	}

	resource(real: Resource, methods: object): { readonly machine: string } {
		addResourceDouble(this.#doubles, resourceDouble(real, methods));
		return { machine: resourceOrigin(real.name) };
	}

	nowMs(): number {
		return this.#kernel.nowMs;
	}

	sleep(ms: number): Promise<void> {
		requireArgument('sleep', 'milliseconds', ms, typeof ms === 'number' && !Number.isNaN(ms));
		return this.#phases.sleep(ms);
	}

	skipTime(ms: number): void {
		if (!Number.isSafeInteger(ms) || ms < 0)
			throw new TypeError(`Time can skip a whole number of milliseconds from 0, unlike ${ms}.`);
		this.#kernel.skippedMs += ms;
		this.#observer.skipped(ms);
		this.#kernel.note('world', 'time skipped', ms, () => `all wall clocks skip ${ms} ms ahead`);
	}

	async runWorkload(workload: WorkloadOptions = {}): Promise<void> {
		const { app, options } = this.#parts;
		if (options.calls !== undefined && this.#guesses !== undefined)
			throw new TypeError(
				'Saved calls belong to one workload, but the scenario now runs several. Delete the regression.',
			);
		const observer = this.#observer;
		const responses = new GuessedResponses({
			chance: this.#kernel.chance,
			sources: observer.recording.sources,
			callBehind: (run): number | undefined =>
				this.#oracles ? this.#oracles.reference.currentCall : running.log.callsBehind(run)[0],
		});
		const guesses = new GuessedDoubles(this.#doubles, observer.recording, responses);
		for (const contract of doubledContracts(app)) guesses.serveApi(contract, this.random);
		const host: WorkloadWorld = {
			world: this,
			app,
			recording: observer.recording,
			earlier: this.#monitor.exchanges,
			stored: this.#parts.startingPoint?.data,
			focus: options.focus,
			calls: options.calls,
			skippedMs: () => this.#kernel.skippedMs,
			nextKey: () => `generated-${++this.#generatedKeys}`,
			settleMs: options.settleMs ?? defaults.settleMs,
			usesTenants: () => usesTenants(app, observer.recording.sources),
			isHealed: () => this.#phases.isHealed,
			isMoving: () => this.#shards?.movers.isIdle === false,
			hadFaults: (untilMs = Infinity) =>
				this.#isDisturbed || this.#kernel.faults.records.some(({ atMs }) => atMs <= untilMs),
			checkIdle: () => this.#phases.untilChecksPass(this.#idleChecks, 'all work had drained'),
			progressed: (waitMs) => this.#phases.progressed(waitMs),
			reverseLogs: (isOn) => {
				this.#hardware.reversesLogs = isOn;
			},
			untested: guesses.untested,
			warn: (name, message, run) => observer.warn(name, message, run),
			fail: (kind, name, { message, ...clues }) => {
				observer.explain(clues);
				this.fail(kind, name, message);
			},
			failFor: (suspicion) => {
				const failure = observer.failureOf(suspicion);
				if (failure === undefined) return false;
				host.fail(failure.kind, failure.name, { message: failure.message, runs: suspicion.runs });
				return true;
			},
			hint: (address, text) => observer.coverage.hint(address, text),
			timersEnded: (address, count) => observer.coverage.timersEnded(address, count),
		};
		if (this.#single !== undefined) {
			this.#guesses = guesses;
			return this.#runOracles(
				new OracleRun(host, this.#single, {
					options: workload,
					hasInstances: this.#parts.hasInstances,
				}),
			);
		}
		const running = new Workload(host, workload);
		this.#guesses = guesses;
		const aimed = new AimedFaults({
			kernel: this.#kernel,
			machines: this.#machines,
			instancesOf: (service) => this.#instancesOf(service),
			log: running.log,
			isReplay: options.calls !== undefined,
			focus: options.focus,
		});
		this.#aimed = aimed;
		aimed.skewClocks();
		const lagging = new LaggingSubscriptions(this.#kernel);
		this.#hardware.aimedDelayMs = (subscriber, event) => lagging.delayMs(subscriber, event);
		observer.startChecks(running.log);
		observer.recording.onRun = (run) => {
			aimed.reached('start', run);
			running.began(run);
		};
		observer.recording.onRunEnd = (run) => aimed.reached('end', run);
		observer.recording.onCommit = (transaction) => {
			aimed.committed(transaction);
			running.committed(transaction);
		};
		const shards = this.#shards;
		if (shards !== undefined) await this.#inFlight(() => shards.spread(workload.principals));
		await this.#inFlight(() => running.run());
	}

	/** Never resolves, because the rest of the scenario expects the data of a workload. */
	async #runOracles(run: OracleRun): Promise<void> {
		const { oracles = 'search' } = this.#parts.options;
		this.#oracles = run;
		await this.#inFlight(() => (oracles === 'search' ? run.search() : run.replay(oracles)));
		this.#phases.end();
		await Promise.withResolvers().promise;
	}

	healed(): Promise<void> {
		return this.#phases.healed();
	}

	client<C extends Contract>(contract: C, options: ClientOptions = {}): Client<C> {
		// A client without its principal would be allowed everything.
		rejectUnknownOptions('client', options, { principal: true, on: true });
		const { principal, on } = options;
		const name = on ?? (this.#clients[this.#nextClient++ % this.#clients.length] as string);
		const { process, fleet } = this.#clientMachine(name);
		const client = clientOn(process, fleet.client(contract, principal && { principal }));
		return this.#monitor.checked(client, contract, principal);
	}

	admin(operation: string, request?: AdminRequest): Promise<AdminPage> {
		const { process, fleet } = this.#clientMachine(this.#clients[0] as string);
		return this.#inFlight(() => runAs(process, () => fleet.admin(operation, request)));
	}

	download(url: string): Promise<TextFile> {
		return this.#withFiles(async (files) => {
			const file = await files.download(url);
			return { name: file.name, type: file.type, text: await file.text() };
		});
	}

	upload(url: string, file: Pick<TextFile, 'type' | 'text'>): Promise<void> {
		return this.#withFiles((files) => files.upload(url, { name: '', ...file }));
	}

	#withFiles<T>(use: (files: NonNullable<Fleet['files']>) => Promise<T>): Promise<T> {
		const {
			process,
			fleet: { files },
		} = this.#clientMachine(this.#clients[0] as string);
		if (files === undefined)
			throw new TypeError('The app has no bucket, so it has no signed URLs.');
		return this.#inFlight(() => runAs(process, () => use(files)));
	}

	#clientMachine(name: string) {
		const { process, role } = this.#machines.machine(name);
		const fleet = this.#fleets.get(name);
		if (role !== 'client' || fleet === undefined || process === undefined) {
			throw new TypeError(`'${name}' is not a client. There are: ${this.#clients.join(', ')}.`);
		}
		return { process, fleet };
	}

	async times(count: number, work: (index: number) => Promise<void>): Promise<void> {
		requireArgument('times', 'a whole number from 0', count, Number.isInteger(count) && count >= 0);
		await this.#inFlight(() =>
			Promise.all(Array.from({ length: count }, (_, index) => work(index))),
		);
	}

	retry<T>(work: () => Promise<T>): Promise<T> {
		requireArgument('retry', 'a function that makes the call', work, typeof work === 'function');
		return this.#inFlight(() => this.#untilItWorks(work));
	}

	async #untilItWorks<T>(work: () => Promise<T>): Promise<T> {
		for (;;) {
			try {
				return await work();
			} catch (error) {
				if (!isFlotillaError(error) || hopeless.has(error.code)) throw error;
				this.#lastRejection = messageOf(error);
				await this.sleep(RETRY_EVERY_MS * (0.5 + this.random.next()));
			}
		}
	}

	async #inFlight<T>(work: () => Promise<T>): Promise<T> {
		this.#open++;
		try {
			return await work();
		} finally {
			this.#open--;
		}
	}

	/** Runs the scenario. Fails if it does not await its calls, because it would test nothing. */
	async #runScenario(): Promise<void> {
		await this.#parts.scenario(this);
		if (this.#parts.options.calls !== undefined && this.#guesses === undefined)
			throw new TypeError(
				'The scenario no longer calls `runWorkload`, so the saved calls were not replayed. Call it, or delete the regression.',
			);
		if (this.#open === 0) return;
		throw new TypeError(
			`The scenario returned before its 'runWorkload', 'times' and 'retry' had ended (${this.#open} in progress): await them.`,
		);
	}

	always(name: string, service: string, check: string | ((rows: ReadRows) => unknown)): void {
		if (check === undefined) {
			throw new TypeError(
				`The invariant '${name}' lacks its service or its check. Write world.always(name, service, check).`,
			);
		}
		const isCheck = typeof check === 'string' || typeof check === 'function';
		requireArgument('always', 'a query or a function', check, isCheck);
		const rows = this.rows(service);
		const query = typeof check === 'string' ? Object.assign([check], { raw: [check] }) : undefined;
		const evaluate = () =>
			typeof check === 'string' ? rows(query as TemplateStringsArray) : check(rows);
		const observer = this.#observer;
		const declaration = { site: captureCallSite(), isText: query !== undefined };
		const verify = (): void => {
			this.#unchecked.delete(verify);
			// A check may remember earlier commits, which a restored state has taken back.
			if (this.done || this.#oracles !== undefined) return;
			const wrong = runAs(this.#process, () =>
				violationOf(() => observer.evaluate(name, evaluate, declaration)),
			);
			if (wrong === undefined) return;
			observer.explain({ transactions: observer.committing(service) });
			this.fail('always', name, wrong);
		};
		for (const shard of this.#parts.layout.shardsOf(service))
			this.#hardware.onCommit(service, shard, verify);
		this.#unchecked.add(verify);
	}

	eventually(name: string, check: () => unknown): void {
		if (typeof check !== 'function')
			throw new TypeError(`The check of '${name}' is not a function. Run a query with world.rows.`);
		if (this.#phases.hasScenarioEnded)
			throw new TypeError(
				`The check '${name}' was declared after the scenario had ended, so it would never run. Declare it before the scenario returns.`,
			);
		if (this.#livenessChecks.has(name))
			throw new TypeError(
				`The run already has a check named '${name}'. Give this one another name.`,
			);
		const site = captureCallSite();
		this.#livenessChecks.set(name, () => this.#observer.evaluate(name, check, { site }));
	}

	whenIdle(name: string, check: () => unknown): void {
		this.eventually(name, check);
		this.#idleChecks.set(name, this.#livenessChecks.get(name) as () => unknown);
	}

	sometimes(name: string, ...condition: [happened?: boolean | undefined]): void {
		// A default parameter would take `order?.isPaid` of a missing order for `true`.
		const happened = condition.length === 0 || (condition[0] ?? false);
		requireArgument('sometimes', 'a boolean', happened, typeof happened === 'boolean');
		this.#sometimes.set(name, (this.#sometimes.get(name) ?? 0) + (happened ? 1 : 0));
	}

	effort(): Effort {
		return {
			connections: this.#network.connections,
			repeats: this.#monitor.repeats,
			warnings: this.#log.count,
			events: this.#kernel.trace.count,
		};
	}

	rows(service: string, options: { readonly shard?: number | undefined } = {}): ReadRows {
		rejectUnknownOptions('rows', options, { shard: true });
		const { app, layout } = this.#parts;
		const { shard } = options;
		const owner = app.services.find(({ contract }) => contract.name === service);
		if (shard !== undefined) requireShard(shard, layout.shardsOf(service));
		const query =
			(shard === undefined ? this.#shards?.merged(service) : undefined) ??
			((statement: SqlStatement) => this.#hardware.rows(service, statement, shard));
		return readRows(
			this.#hardware.dialectOf(service),
			(statement) => notingInvalidSql(owner, () => query(statement)),
			(statement, rows) =>
				this.#observer.evidence.read({
					database: this.#observer.recording.databaseOf(service),
					statement,
					rows,
				}),
		);
	}

	async moveTenant(tenant: string, shard: number): Promise<void> {
		requireArgument('moveTenant', 'a tenant', tenant, typeof tenant === 'string');
		const { movers } = this.#requireShards();
		requireShard(shard, this.#parts.layout.numbers);
		this.#isDisturbed = true;
		await this.#inFlight(() => movers.move(tenant, shard));
	}

	shardOf(service: string, tenant: string): number | undefined {
		return this.#requireShards().placements(service).get(tenant);
	}

	#requireShards(): SimulatedShards {
		if (this.#shards !== undefined) return this.#shards;
		throw new TypeError(
			'This run has only one shard. It needs a service with `sharded`, several processes, and no snapshot. The oracles always run in one process.',
		);
	}

	setDistance(left: readonly string[], right: readonly string[], delayMs: number): void {
		requireMachineLists('setDistance', left, right);
		if (!(delayMs > 0 && delayMs <= 10_000))
			throw new TypeError(`A distance is more than 0 and at most 10000 ms, unlike ${delayMs}.`);
		for (const machine of [...left, ...right]) this.#machines.check(machine);
		for (const one of left) {
			for (const other of right) if (one !== other) this.#network.setDistance(one, other, delayMs);
		}
	}

	instances(service: string): readonly string[] {
		const { services } = this.#parts;
		if (services.includes(service)) return this.#instancesOf(service);
		throw new TypeError(`There is no service '${service}'. There are: ${services.join(', ')}.`);
	}

	#instancesOf(service: string): readonly string[] {
		return this.#places()
			.filter(([, serve]) => serve === undefined || serve.includes(service))
			.map(([name]) => name);
	}

	/** Returns all machines and the services that each runs; `undefined` for all services. */
	#places(): readonly (readonly [name: string, serve: readonly string[] | undefined])[] {
		const { app, options, layout } = this.#parts;
		const usual = options.replicated ? defaults.members : defaults.instances;
		const { instances = usual } = options;
		if (instances === 'one process') return [[`${app.name}-1`, undefined]];
		if (options.replicated && typeof instances === 'number') {
			return Array.from({ length: instances }, (_, index) => [
				`${app.name}-${index + 1}`,
				undefined,
			]);
		}
		return app.services.flatMap(({ contract: { name } }) => {
			const own = typeof instances === 'number' ? instances : instances[name];
			const count = own ?? usual;
			return layout
				.shardsOf(name)
				.flatMap((shard) =>
					Array.from(
						{ length: count },
						(_, index) => [`${shardName(name, shard)}-${index + 1}`, [name]] as const,
					),
				);
		});
	}

	#makeRegistry(): Registry {
		this.#network.machineDown(formerInstance.host);
		const endpoints = this.#parts.app.services.map(
			({ contract: { name } }): readonly [string, readonly Endpoint[]] => [
				name,
				this.#instancesOf(name).map((host) => ({ host, port: transportPort })),
			],
		);
		return staticRegistry(Object.fromEntries(endpoints));
	}

	#target(): ConstructorParameters<typeof RunPhases>[0] {
		return {
			kernel: this.#kernel,
			ready: () => this.#machines.ready && this.#isRolledOut(),
			notReady: () => this.#machines.notReady,
			breakThings: () => {
				this.#doubles.scenarioBegins();
				this.#nemesis.start();
				this.#shards?.movers.planMoves();
				this.#planUpgrade();
			},
			heal: () => this.#heal(),
			runScenario: () => this.#runScenario(),
			lastRejection: () => this.#lastRejection ?? this.#shards?.movers.lastError,
			framesOfCall: (error) => framesOf(this.#monitor.siteOf(error)),
			attribute: (failure, frames) => this.#observer.attribute(failure, frames),
			livenessChecks: this.#livenessChecks,
			uncheckedInvariants: this.#unchecked,
		};
	}

	#heal(): void {
		this.#kernel.note('world', 'healed', '', () => 'faults cease, and what is down starts');
		this.#kernel.faults.heal();
		this.#nemesis.heal();
		this.#machines.heal();
	}

	/**
	 * Plans an upgrade in a fleet with two versions: each instance changes to the new version at a
	 * random time. About half of them try it earlier and are rolled back.
	 */
	#planUpgrade(): void {
		const { urls, options } = this.#parts;
		const { forMs = defaults.forMs } = options;
		if (urls.old !== urls.new) {
			this.eventually('every new event reaches its subscribers', () =>
				this.#newEvents.check((service) => this.rows(service)),
			);
		}
		if (options.rollout !== undefined) {
			const install = this.#install.bind(this);
			this.#isRolledOut = rollOut({
				kernel: this.#kernel,
				machines: this.#machines,
				forMs,
				install,
			});
			return;
		}
		if (urls.old === urls.new) return;
		for (const [name] of this.#places()) {
			const random = this.#kernel.chance.stream(`upgrade of ${name}`);
			const changeMs = forMs * random.next();
			if (random.next() < ROLLBACK_SHARE) {
				const trialMs = changeMs * random.next();
				this.#planChange(name, 'new', trialMs);
				this.#planChange(name, 'old', trialMs + (changeMs - trialMs) * random.next());
			}
			this.#planChange(name, 'new', changeMs);
		}
	}

	#install(name: string, version: 'new' | 'old'): void {
		const text = `${name} changes to the ${version} version`;
		this.#isDisturbed = true;
		if (version === 'new') this.#newVersion.add(name);
		else this.#newVersion.delete(name);
		this.#kernel.note(name, version === 'new' ? 'upgrade' : 'rollback', name, () => text);
	}

	#planChange(name: string, version: 'new' | 'old', afterMs: number): void {
		this.#kernel.after(afterMs, undefined, 'upgrade', name, () => {
			this.#install(name, version);
			this.#machines.crash(name, 'crash');
			this.#machines.restart(name);
		});
	}

	/**
	 * Fails the run if a migration is rejected, or a version rejects the changes of another one to its
	 * database, because waiting would not help.
	 */
	#checkStart(machine: string, error: unknown): void {
		if (
			isFlotillaError(error, 'FLOTILLA_MIGRATION_NOT_PORTABLE') ||
			(isFlotillaError(error, 'FLOTILLA_MIGRATION_FAILED') &&
				isFlotillaError(error.cause, 'FLOTILLA_DATABASE_STATEMENT'))
		) {
			const others = this.#machines.notReady.flatMap(({ name, startError }) =>
				startError === undefined || name === machine
					? []
					: `${name} (${startError.text}) did not start`,
			);
			const lines = [`${machine} (${error.message}) did not start`, ...others];
			this.fail('no progress', 'the start', lines.join('\n'));
		}
		if (isFlotillaError(error, 'FLOTILLA_CONFIGURATION') && 'problems' in error.details) {
			this.fail('no progress', 'the start', invalidSettingsText(this.#parts.app, machine, error));
		}
		if (!isFlotillaError(error) || !outdated.has(error.code)) return;
		this.fail('always', 'both versions can start', `${machine}: ${error.message}`);
	}

	#checkHandler(process: SimulatedProcess, handler: string, error: unknown): void {
		const thrower = () => this.#observer.thrower(process.machine, handler, error);
		// Only a workload is always recorded, and a verdict must not depend on the recording.
		const hasFailedRequest = (): boolean =>
			this.#aimed !== undefined && thrower()?.actions.some(isFailedRequest) === true;
		const crash = this.#crashes.crashIn(process, handler, error, hasFailedRequest);
		const hooks = process.alive ? this.#single?.hooks : undefined;
		if (hooks !== undefined) {
			const run = thrower();
			const isExplained =
				run?.actions.some(isFailedRequest) ||
				this.#guesses?.learn(run, error) ||
				this.#guesses?.explains(run, error);
			hooks.threw(run, isExplained ? undefined : crash?.message);
			return;
		}
		if (crash === undefined) return;
		const run = thrower();
		if (this.#guesses?.learn(run, error)) {
			this.#crashes.explain(error);
			return;
		}
		const guessed = this.#guesses?.explains(run, error);
		if (run !== undefined && guessed !== undefined) {
			this.#observer.warn(
				guessed.name,
				`${crash.message.split('\n    at ', 1)[0]}\n${guessed.remedy}`,
				run,
			);
			return;
		}
		this.#observer.crashed(process.machine, handler, error);
		const isRollingOut = this.#parts.options.rollout !== undefined && this.#isDisturbed;
		if (isRollingOut) this.fail('always', 'both versions work together', crash.message);
		else
			this.fail(
				'crash',
				crash.name,
				this.#withSchemaRemedy(crash.message, process, { handler, error }),
			);
	}

	/** A client runs no handlers, so an exception there comes from a schema. */
	#withSchemaRemedy(
		message: string,
		{ machine }: SimulatedProcess,
		{ handler, error }: { readonly handler: string; readonly error: unknown },
	): string {
		if (!this.#clients.includes(machine) || isFlotillaError(error)) return message;
		const input = textOf(this.#monitor.lastInputOf(handler));
		return withRemedy(
			message,
			`A schema threw this in a call with the input ${input}. A refinement must return false for an invalid value, or callers get a 500.`,
		);
	}

	#urlFor(machine: string): string {
		const { urls } = this.#parts;
		return this.#newVersion.has(machine) ? urls.new : urls.old;
	}
}

/**
 * Returns the zone of a machine. The instances of a service are in different zones, and so are the
 * clients.
 */
function zoneOf(machine: string): string {
	const number = Number(/\d+$/.exec(machine)?.[0] ?? 1);
	// The name of a double is its origin.
	return machine.startsWith('client-') || machine.includes('://')
		? 'outside'
		: `zone ${number % 3}`;
}

/** Draws the initial error of a machine's clock. */
function drawClock({ faults, chance }: Kernel, machine: string): MachineClock {
	const scope = faultScope(machine);
	const random = chance.stream(`clock of ${machine}`);
	const offsetMs = Math.round((random.next() * 2 - 1) * OFFSET_MAX_MS);
	const drift = (random.next() * 2 - 1) * DRIFT_MAX;
	const direction = offsetMs < 0 ? 'behind' : 'ahead';
	const wrong = (): string =>
		`the wall clock of ${machine} is ${Math.abs(offsetMs)} ms ${direction}`;
	const pace = `${Math.abs(drift * 100).toFixed(2)} % too ${drift < 0 ? 'slow' : 'fast'}`;
	const drifts = (): string => `the clock of ${machine} goes ${pace}`;
	return {
		offsetMs: faults.strikes('clock.offset', scope, 0, 1, wrong) ? offsetMs : 0,
		drift: faults.strikes('clock.drift', scope, 0, 1, drifts) ? drift : 0,
	};
}

const OFFSET_MAX_MS = 600_000;
const DRIFT_MAX = 0.05;
