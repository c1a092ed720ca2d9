import type { Logger } from '../../call/logger.ts';
import type { Handles } from '../../database/session/handles.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { AttemptLog } from '../../work/attempt-log.ts';
import type { FollowedLog } from '../event-streaming/followed-log.ts';
import type { Projection } from './definition.ts';
import type { GenerationStore } from './generation-store.ts';
import type { PacedLog } from './paced-log.ts';
import type { ProjectionMoves } from './projection-moves.ts';

/** A log from which a projection is derived. */
export interface Source {
	/** A result of `logName`. */
	readonly name: string;
	readonly log: FollowedLog;
	/** The same log, for writing the projection. */
	readonly paced: PacedLog;
	/** The addresses of the handled events. */
	readonly events: readonly string[];
}

/** A projection in a running process. */
export interface ProjectionRuntime {
	readonly projection: Projection;
	/** It grows when a shard of an emitter is heard of. */
	readonly sources: readonly Source[];
	readonly store: GenerationStore;
	readonly attempts: AttemptLog;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly logger: Logger;
	readonly moves: ProjectionMoves;
	readonly limits: Limits;
	readonly handles: Handles;
}
