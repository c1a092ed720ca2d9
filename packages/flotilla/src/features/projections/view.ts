import type { Logger } from '../../call/logger.ts';
import type { Host } from '../../host/host.ts';
import type { Projection } from '../../service/projection.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { FollowedLog } from '../event-streaming/followed-log.ts';
import type { ViewStore } from './view-store.ts';

/** A log from which a view is derived. */
export interface Source {
	/** The name of the emitting service. */
	readonly name: string;
	readonly log: FollowedLog;
	/** The addresses of the handled events. */
	readonly events: readonly string[];
}

/** A projection in a running process. */
export interface View {
	readonly projection: Projection;
	readonly sources: readonly Source[];
	readonly store: ViewStore;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly logger: Logger;
	/** Tells the waiting queries of all instances that the view has moved on. */
	readonly moved: () => void;
}
