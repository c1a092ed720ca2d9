import { machines } from '../features/byzantine/feature.ts';
import { Brokers } from '../features/connectors/feature.ts';
import { crdtFeature } from '../features/crdt/feature.ts';
import { EventSourcing } from '../features/event-sourcing/feature.ts';
import { Streams } from '../features/event-streaming/feature.ts';
import { Messaging } from '../features/events/feature.ts';
import { Jobs } from '../features/jobs/feature.ts';
import { Coordination } from '../features/locks/feature.ts';
import { projections } from '../features/projections/feature.ts';
import { SagasFeature } from '../features/sagas/feature.ts';
import { TwoPhaseCommit } from '../features/two-phase-commit/feature.ts';
import type { FeatureFactory } from '../service/feature.ts';
import { Lifecycle } from '../service/lifecycle.ts';
import { RecordSweeper } from '../work/record-sweeper.ts';
import { processStatus } from './process-status.ts';

/** The features of every process, in the order in which they start. */
export const builtInFeatures: readonly FeatureFactory[] = [
	crdtFeature,
	machines,
	(parts) => new Lifecycle(parts),
	(parts) => new RecordSweeper(parts),
	(parts) => new TwoPhaseCommit(parts),
	(parts) => new Messaging(parts),
	(parts) => new Streams(parts),
	projections,
	(parts) => new Brokers(parts),
	(parts) => new EventSourcing(parts),
	(parts) => new Jobs(parts),
	(parts) => new SagasFeature(parts),
	(parts) => new Coordination(parts),
	processStatus,
];
