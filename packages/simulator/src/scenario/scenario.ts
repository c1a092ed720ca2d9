import type { Client, Contract, Principal } from 'flotilla';
import type { AdminConnection } from 'flotilla/admin';
import type { RandomSource } from 'flotilla/engine';
import type { Resource } from 'flotilla/feature';
import type { TextFile } from 'flotilla/files';
import type { DoubledMethods } from 'flotilla/testing';
import type { CheckResult, ReadRows } from '../kernel/assertions.ts';
import type { ApiHandlers } from '../machine/api-doubles.ts';
import type { BrokerOfWorld } from '../machine/simulated-broker.ts';
import type { WebHandler } from '../machine/web-doubles.ts';
import type { WorkloadOptions } from './workload-options.ts';

/** A scenario: calls services in a simulated world, and asserts properties. */
export type Scenario = (world: World) => Promise<void> | void;

/**
 * A simulated world, the interface of a scenario. The code of the scenario runs in virtual time,
 * too. `adminClient(JobsAdmin, world)` calls the operator API from the first client machine.
 */
export interface World extends AdminConnection {
	readonly seed: number;
	/** Gets the file of a signed URL of a bucket, as a browser would. */
	download(url: string): Promise<TextFile>;
	/** Sends a file to a signed URL of a bucket, as a browser would. */
	upload(url: string, file: Pick<TextFile, 'type' | 'text'>): Promise<void>;

	/** Random numbers for the decisions of the scenario, the same for the same seed. */
	readonly random: RandomSource;

	/** Returns the virtual time since the start of the run, in milliseconds. */
	nowMs(): number;

	/** Waits in virtual time. */
	sleep(ms: number): Promise<void>;

	/**
	 * Moves the wall clocks of all machines forward at once, so that delayed jobs, schedules and sleeping sagas become due
	 * without the cost of simulating the wait. Timers and `nowMs` stay as they are.
	 *
	 * @param ms A whole number from 0.
	 * @throws {TypeError} It is out of its range.
	 */
	skipTime(ms: number): void;

	/**
	 * Generates concurrent calls from the contracts of the app, lets time pass, ends the faults, and waits until all work
	 * has drained. It applies the built-in checks. Add invariants, doubles and data before it: it reuses the ids
	 * of earlier calls.
	 *
	 * @throws {TypeError} An option is invalid, or names an unknown operation.
	 * @example
	 * world.always('no card is overdrawn', 'cards', 'select * from cards where balance_minor < 0');
	 * await world.runWorkload();
	 */
	runWorkload(options?: WorkloadOptions): Promise<void>;

	/**
	 * Creates a client of a service, on a separate machine that reaches the service over the network.
	 *
	 * @param options.on The name of that machine: `client-1`, `client-2`. Default: each in turn.
	 */
	client<C extends Contract>(contract: C, options?: ClientOptions): Client<C>;

	/**
	 * Responds to requests that the app sends with `fetch`, `node:http`, `node:https` or undici to an origin, such as
	 * `https://pay.example`, in place of the real server. Requests go over the simulated network:
	 * they take time, connections may break, responses may get lost. The handler runs in virtual
	 * time. A later double replaces an earlier one of the same origin.
	 *
	 * @example
	 * world.double('https://pay.example', async (request) => {
	 *   charges.push(await request.json());
	 *   return Response.json({ paid: true }, { status: 201 });
	 * });
	 */
	double(origin: string, handler: WebHandler): void;

	/**
	 * Responds in place of an `externalApi`, or of the server of an `externalService`, over the simulated network. A command of
	 * an API runs for each request that arrives, unless it has `deduplicatedBy`. Returns the name of its machine, for `faults.partition`.
	 *
	 * @throws {TypeError} The app has no such external API, or the contract lacks one of the operations.
	 * @example
	 * world.double(Library, { getBook: ({ name }) => ({ name, title: 'Emma' }) });
	 */
	double<C extends Contract>(contract: C, operations: ApiHandlers<C>): { readonly machine: string };

	/**
	 * Responds in place of a resource of the app. Each call goes over the simulated network, so it takes time, and may fail with
	 * `ECONNRESET` before or after its method has run. Arguments, results and thrown errors are copied. Returns the name of
	 * its machine, for `faults.partition`.
	 *
	 * @throws {TypeError} It is no resource, or one of the methods is not a function.
	 * @example
	 * world.resource(mail, { sendMail: (message) => ({ messageId: `m${sent.push(message)}` }) });
	 */
	resource<Client>(
		resource: Resource<string, Client>,
		methods: NoInfer<DoubledMethods<Client>>,
	): { readonly machine: string };

	/** The broker to which the outbound connectors of the app publish, and from which its inbound connectors read. */
	readonly broker: BrokerOfWorld;

	/** Runs `work` `count` times concurrently, and waits for all of them. */
	times(count: number, work: (index: number) => Promise<void>): Promise<void>;

	/**
	 * Runs `work` until it succeeds, like a patient client: after an error of the platform, it
	 * retries after a delay. Rejects with any other error, and with errors that a retry cannot
	 * repair, such as an invalid input.
	 */
	retry<T>(work: () => Promise<T>): Promise<T>;

	/**
	 * Checks an invariant after each commit of a service; the first violation ends the run.
	 *
	 * @param check A query for the rows that violate the invariant. Or a function that throws, or returns `false` or
	 * such rows.
	 */
	always(name: string, service: string, check: string | ((rows: ReadRows) => CheckResult)): void;

	/**
	 * Checks a condition after all faults and the scenario have ended. Retries until `check` neither
	 * throws nor returns `false` or offending rows. If that takes too long, the run fails.
	 *
	 * @throws {TypeError} Another `eventually` or `whenIdle` of the run has this name, or the scenario has ended.
	 */
	eventually(name: string, check: () => CheckResult | Promise<CheckResult>): void;

	/**
	 * Like `eventually`, but `runWorkload` also checks it whenever no event, job or saga is due, before it skips time.
	 * Use it for rules about several services: by the end of a run, a timeout or a cleanup may have hidden their
	 * violation. The rule must allow for delayed jobs, and for sagas that sleep or wait. It has `settleMs` without faults
	 * to hold, and shorter timers run in that time.
	 *
	 * @example
	 * world.whenIdle('only open orders hold stock', () => {
	 *   const open = world.rows('orders')`select id from orders where status = 'open'`.map(({ id }) => id);
	 *   return world.rows('stock')`select order_id from holds`.filter((hold) => !open.includes(hold.order_id));
	 * });
	 */
	whenIdle(name: string, check: () => CheckResult | Promise<CheckResult>): void;

	/**
	 * Records a condition that should occur in at least some runs. If it never occurs in a batch of
	 * seeds, the batch reports that the condition was not tested.
	 *
	 * @param happened Whether the condition holds now. Without this argument it does; `undefined` counts as `false`.
	 */
	sometimes(name: string, happened?: boolean): void;

	/**
	 * Returns a function that reads the committed data of a service directly, without the network. Each table of a sharded
	 * service has the rows of all shards, and those of a moving tenant once.
	 *
	 * @param options.shard Reads only the database of this shard, as it is.
	 * @throws {TypeError} The service has no such shard.
	 */
	rows(service: string, options?: { readonly shard?: number | undefined }): ReadRows;

	/**
	 * Moves a tenant of all sharded services as `flotilla shards move` does, or pins a new one. It runs on the machine `mover-1`,
	 * and repeats the command after faults. The faults `shard.*` may move the tenant again at any time.
	 *
	 * @throws {TypeError} The run has only one shard, or not this one.
	 * @throws {FlotillaError} `FLOTILLA_MOVE_REJECTED`: no retry could succeed. That service and later ones keep the tenant where it was.
	 */
	moveTenant(tenant: string, shard: number): Promise<void>;

	/**
	 * Returns the shard of a tenant in the map of a service; `undefined` if that has not seen it.
	 *
	 * @throws {TypeError} The service has only one shard.
	 */
	shardOf(service: string, tenant: string): number | undefined;

	/**
	 * Returns the work of the fleet since the start of the run. Compare two times to find wasted
	 * work, which successful retries would hide.
	 */
	effort(): Effort;

	/** Resolves when all faults have ended: partitions are repaired, and machines run again. */
	healed(): Promise<void>;

	/**
	 * Returns the machines that run instances of a service: `orders-1`, `orders-2`, and for a second shard `orders.shard2-1`.
	 *
	 * @throws {TypeError} The app has no such service.
	 */
	instances(service: string): readonly string[];

	/**
	 * Sets the time that a message takes between a machine of one list and another machine of the other, for the rest of
	 * the run. Jitter adds up to a half.
	 *
	 * @param delayMs One way, more than 0 and at most 10_000.
	 * @throws {TypeError} A machine is unknown, or the delay is out of its range.
	 */
	setDistance(left: readonly string[], right: readonly string[], delayMs: number): void;

	/** Injects faults at times that the scenario chooses. */
	readonly faults: FaultsByHand;
}

/** The work of a fleet since the start of a run. */
export interface Effort {
	/** The number of connections between machines, including those to databases. */
	readonly connections: number;
	/** How many more times handlers ran than clients called. */
	readonly repeats: number;
	/** The number of log records of all machines, from the level `warn` on. */
	readonly warnings: number;
	/** The number of all events: messages, timers, statements. */
	readonly events: number;
}

/** The principal and the machine of a client. */
export interface ClientOptions {
	/** The principal on whose behalf it calls. By default, it calls as a process of the fleet, which may call every operation. */
	readonly principal?: Principal | undefined;
	/** The name of its machine: `client-1`, `client-2`. Default: each in turn. */
	readonly on?: string | undefined;
}

/**
 * Injects faults on machines by name: `orders-1`, `db-orders`, `client-1`. They strike even if the
 * faults of the run are disabled, appear in the trace, and end with all other faults.
 *
 * All methods throw `TypeError` for an unknown machine, and for one that the fault cannot strike: a double has only the
 * faults of the network, and a database server lacks `stop`, `twin` and `jumpClock`.
 */
export interface FaultsByHand {
	/** Kills the process on a machine. Its disk stays, and its peers see their connections closed. */
	crash(machine: string): void;
	/**
	 * Stops a machine without notice to its peers. Unsynced data on its disk is lost or partially
	 * written.
	 */
	powerLoss(machine: string): void;
	/** Asks the process on a machine to end, as SIGTERM does, and starts its successor when it has. */
	stop(machine: string): void;
	/** Starts a process on a machine if none is running. */
	restart(machine: string): void;
	/** Pauses the process on a machine for this many virtual milliseconds. */
	pause(machine: string, forMs: number): void;
	/** Starts a successor with the same name beside a running process, until `end`. */
	twin(machine: string): { end(): void };
	/** Moves the wall clock of a machine; back if negative. */
	jumpClock(machine: string, byMs: number): void;
	/** Disconnects the machines of the first list from those of the second, until `rejoin`. */
	partition(left: readonly string[], right: readonly string[]): { rejoin(): void };
	/**
	 * Blocks messages from the machines of the first list to those of the second, until `rejoin`. The
	 * other direction works.
	 */
	oneWayPartition(from: readonly string[], to: readonly string[]): { rejoin(): void };
	/**
	 * Gives a database server a standby that has its present state, and gets no more commits. `promote` replaces the server
	 * by it, once, which loses all commits in between. Throws `TypeError` for a service that declares PostgreSQL.
	 */
	detachStandby(machine: string): { promote(): void };
	/** Breaks all connections between two machines. */
	reset(machine: string, other: string): void;
	/** Ends all faults for good, including those that the run has planned. */
	heal(): void;
}
