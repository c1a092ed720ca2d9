import type { Clock } from './clock.ts';
import type { Cryptography } from './cryptography.ts';
import type { Databases } from './database.ts';
import type { Disk } from './disk.ts';
import type { FaultPoints } from './faults.ts';
import type { LogSink } from './logs.ts';
import type { Network } from './network.ts';
import type { ObjectStores } from './object-store.ts';
import type { RandomSource } from './random.ts';
import type { PlatformState } from './states.ts';

/**
 * The interface to the outside world. All impure code of the platform goes through its members, so
 * that a simulator can replace them.
 *
 * Code that opens something through a host must close it; the host itself holds nothing open.
 * `node/` has the implementation on Node.
 */
export interface Host {
	readonly clock: Clock;
	readonly random: RandomSource;
	readonly crypto: Cryptography;
	readonly network: Network;
	readonly disk: Disk;
	readonly databases: Databases;
	readonly logs: LogSink;
	/** Keeps the files of buckets; absent on a host that cannot. */
	readonly objects?: ObjectStores;
	/**
	 * Logs the reason and ends the process as failed, so that its supervisor starts it again. It may
	 * return first: the caller must do no further work.
	 *
	 * @param reason Completes "the process ends, because".
	 * @param cause A simulation reports it as a bug, unless it is an error of the platform.
	 */
	end(reason: string, cause?: unknown): void;
	/**
	 * Receives each error that code of a service throws and its contract does not declare, where it happens. A
	 * simulation reports it as a bug, unless a fault explains it. Must not throw.
	 *
	 * @param handler Such as `orders@1/place` or `mailer on orders@1/placed`.
	 */
	onHandlerError?(handler: string, error: unknown): void;
	/**
	 * Called each time the platform reaches one of `platformStates`. A simulation counts them, to show what no run has
	 * tested. Must not throw, and gets no `this`.
	 */
	onState?(state: PlatformState): void;
	/** The directory that the processes of this user on this machine share, if the user has one. */
	readonly userDirectory?: string;
	/** The environment variables, which have settings of services; absent for none. */
	readonly environment?: Readonly<Record<string, string | undefined>>;
	/** Decides where simulations and drills inject failures into production code; absent for none. */
	readonly faults?: FaultPoints;
}
