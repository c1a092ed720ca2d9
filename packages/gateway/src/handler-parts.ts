import type { Forwarder } from '@flotilla/http/proxy';
import type { Fleet } from 'flotilla/run';
import type { GatewayBudgets } from './budgets/gateway-budgets.ts';
import type { ClientAddresses } from './client-address.ts';
import type { TokenSources } from './credentials/token-sources.ts';
import type { CrossOrigin } from './cross-origin.ts';
import type { GatewayLimits } from './limits.ts';
import type { OperationPipeline } from './pipeline/operation-pipeline.ts';
import type { RequestBodies } from './request-bodies.ts';
import type { ErrorFormatter } from './responses/error-format.ts';
import type { JsonResponses } from './responses/json-responses.ts';
import type { Transform } from './responses/transform.ts';

/** The part of a gateway that outlasts a changed configuration, with everything that its limits count. */
export interface LastingParts {
	readonly fleet: Fleet;
	readonly limits: GatewayLimits;
	readonly pipeline: OperationPipeline;
	readonly bodies: RequestBodies;
	readonly budgets: GatewayBudgets;
	readonly responses: JsonResponses;
	/** Loads the proxy at the first call. All proxy routes share the result. */
	readonly loadForwarder: () => Promise<Forwarder>;
	/** Whether another server has seen each request first. */
	readonly isMounted: boolean;
	readonly isClosing: () => boolean;
}

/** The part of the current configuration that the handlers of routes need. */
export interface HandlerRules {
	readonly addresses: ClientAddresses;
	readonly crossOrigin: CrossOrigin | undefined;
	readonly tokens: TokenSources;
	readonly errors: ErrorFormatter;
	readonly transforms: readonly Transform[];
}

export type HandlerParts = LastingParts & HandlerRules;
