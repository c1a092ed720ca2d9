import { Brokers } from '../brokers/feature.ts';
import { Coordination } from '../coordination/feature.ts';
import { EventSourcing } from '../eventsourcing/feature.ts';
import { Jobs } from '../jobs/feature.ts';
import { machines } from '../machines/feature.ts';
import { Messaging } from '../messaging/feature.ts';
import { projections } from '../projections/feature.ts';
import { SagasFeature } from '../sagas/feature.ts';
import type { FeatureFactory } from '../service/feature.ts';
import { Lifecycle } from '../service/lifecycle.ts';
import { sharedValues } from '../shared-values/feature.ts';
import { Streams } from '../streams/feature.ts';
import { TwoPhaseCommit } from '../two-phase-commit/feature.ts';
import { RecordSweeper } from '../work/record-sweeper.ts';
import { processStatus } from './process-status.ts';

/** The features of every process, in the order in which they start. */
export const builtInFeatures: readonly FeatureFactory[] = [
	sharedValues,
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
