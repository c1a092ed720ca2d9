import type { Verifier } from '@flotilla/gateway';
import type { Fleet } from 'flotilla/run';

/** Creates a verifier that calls a service of the app, such as the one that stores the keys. */
export interface VerifierOfFleet {
	/** Called after the services have started and before the gateway opens, and after each change of the file. */
	readonly verifier: (fleet: Fleet) => Verifier | Promise<Verifier>;
}
