import type { TypedSettings } from '@flotilla/server/cli';
import type { Address } from 'flotilla/run';
import type { GatewayAddresses } from '../run/addresses.ts';

/** The request to a process of `flotilla up`, as JSON in its first argument. */
export interface MemberRequest {
	/** The path as typed. */
	readonly path: string | undefined;
	readonly typed: TypedSettings;
	/** The data directory of the whole app. */
	readonly appDir: string;
	/** Whether other gateways listen on the same port. */
	readonly sharesPort?: boolean;
}

/** Tells that a process runs. */
export interface MemberMessage {
	/** The address of each of its instances for other processes; none for the gateway. */
	readonly addresses: readonly Address[];
	readonly gateway?: GatewayAddresses;
}
