import './globals/early.ts';

export { runBatch } from './batch/batch.ts';
export { type Orphan, orphansAmong, orphansBeside } from './batch/orphans.ts';
export type {
	BatchFinding,
	BatchListener,
	BatchOptions,
	BatchResult,
	NeverHappened,
	SeedRun,
	SimulationName,
} from './batch/results.ts';
export { type SimTestsOptions, simTests } from './batch/sim-tests.ts';
export type { CoverageItem } from './coverage/coverage.ts';
export type { Comparisons } from './findings/anomalies.ts';
export type { InvestigateOptions, Replay } from './findings/attempts.ts';
export { type Interleavings, type Replayed, replayRegression } from './findings/interleavings.ts';
export { type Finding, investigate } from './findings/investigate.ts';
export { findingPage } from './findings/page.ts';
export {
	findingFileName,
	type Regression,
	readRegression,
	readRegressions,
	replayOptionsOf,
	type SavedRegression,
	saveRegression,
} from './findings/regression.ts';
export {
	investigateSeed,
	neverHappened,
	runSeed,
	type SeedOptions,
} from './findings/seeds.ts';
export { type Sequence, type SequenceStep, toMermaid } from './findings/sequence.ts';
export { sequenceOf } from './findings/sequence-of.ts';
export { toSvg } from './findings/sequence-picture.ts';
export { type SimTestOptions, type SimTestRuns, simTest } from './findings/sim-test.ts';
export { findingText } from './findings/text.ts';
export type { CheckResult, Failure, FailureKind, ReadRows } from './kernel/assertions.ts';
export type { FaultRecord } from './kernel/fault-decisions.ts';
export type { TraceEntry } from './kernel/trace.ts';
export type { ApiHandlers } from './machine/api-doubles.ts';
export type { SimulatedLogRecord } from './machine/logs.ts';
export type { BrokerOfWorld } from './machine/simulated-broker.ts';
export type { WebHandler } from './machine/web-doubles.ts';
export type {
	Counterexample,
	OracleReport,
	ReferenceCall,
	ReferenceRequest,
	TimerRequest,
} from './oracles/counterexample.ts';
export type { SourceLocation } from './recording/sources.ts';
export { type History, history } from './scenario/history.ts';
export type { ClientOptions, Effort, FaultsByHand, Scenario, World } from './scenario/scenario.ts';
export { type FaultSelection, selectFaults } from './scenario/swarm.ts';
export type { WorkloadOptions } from './scenario/workload-options.ts';
export type { AppUrl, SimulateOptions } from './simulation/options.ts';
export type { Report } from './simulation/report.ts';
export { simulate } from './simulation/simulate.ts';
export {
	generatedName,
	isSimulation,
	type Simulation,
	type SimulationOptions,
	simulation,
} from './simulation/simulation.ts';
export { inspectSnapshot, type SnapshotFile } from './snapshot/snapshot-file.ts';
export type { StoryStep } from './story/story.ts';
export type { CallLink, PreemptionPoint, Script, ScriptedCall } from './workload/script/script.ts';
