import type { Address } from 'flotilla/run';
import type { GatewayAddresses } from '../commands/addresses.ts';
import type { Config } from '../config/config.ts';
import type { Flags } from '../config/flags.ts';

/** The request to a process of `flotilla up`, as JSON in its first argument. */
export interface MemberRequest {
	/** The path as typed. */
	readonly path: string | undefined;
	readonly flags: Flags;
	readonly defaults: Pick<Config, 'appDir' | 'reusePort'>;
	/** How long the process may take to stop before it is killed. */
	readonly stopMs: number;
}

/** Reports that a process is running. */
export interface MemberMessage {
	/** The address of each of its instances for other processes; none for the gateway. */
	readonly addresses: readonly Address[];
	readonly gateway?: GatewayAddresses;
}
