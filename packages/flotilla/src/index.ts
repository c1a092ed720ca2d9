/**
 * Defines services: contracts as data, and their implementations as plain functions.
 *
 * @module
 */

// Contracts.

export type { Consistency } from './context/consistency.ts';
export type { CallOptions, Client, Result } from './contract/client.ts';
export { type Contract, contract, type Register } from './contract/contract.ts';
export { DeclaredError, isDeclaredError } from './contract/declared-error.ts';
export {
	type AwaitOutcome,
	type CommandDefinition,
	type ContractDefinition,
	type Deprecation,
	type ErrorOf,
	type EventDefinition,
	error,
	type HttpBinding,
	type HttpRoute,
	type LaneOptions,
	type PersonalFields,
	type QueryDefinition,
	type SignalDefinition,
	type StreamOf,
	stream,
	type Upcaster,
} from './contract/definition.ts';
export type { HttpShape, TokenSource } from './contract/http-shape.ts';
export { largeSchema } from './contract/large-schema.ts';
export type { InputOf, OutputOf, Schema } from './contract/schema.ts';

// Services and apps.

export type { ExternalApi } from './call/external-api.ts';
export type { Logger } from './call/logger.ts';
export type { ResilienceOptions, ResilientCaller } from './call/resilient.ts';
export type { Principal } from './context/principal.ts';
export type { TenantOptions } from './context/tenant-ids.ts';
export type { Migration } from './database/migrations/migration.ts';
export {
	type RowChange,
	type RowChanges,
	type VersionedRows,
	versionedRows,
} from './database/rows/versioned-rows.ts';
export type { QueryResult, Reader, Writer } from './database/session/session.ts';
export { json, list, type ParameterValue, type Sql, sql } from './database/statements/sql.ts';
export type { Cryptography, KeyPair, PrivateKey, PublicKey } from './host/cryptography.ts';
export { type App, app } from './service/app.ts';
export type { Call, Delivery, Environment, Implementation } from './service/environment.ts';
export { type OlderVersion, olderVersion } from './service/older-version.ts';
export type { Saga, SagaStep, StepOptions, StreamingStep } from './service/saga.ts';
export type {
	PieceOf,
	SagaBatch,
	SagaStatus,
	SagaStreamOptions,
	SignalOutcome,
	SignalsOf,
	StartedSaga,
	StartSagaOptions,
} from './service/saga-control.ts';
export { type Service, type ServiceOptions, service } from './service/service.ts';
export type { EnqueueOptions, Needs, Transaction } from './service/transaction.ts';
export type { Feature } from './service/uses.ts';
export type { RetryPolicy } from './work/retry-policy.ts';

// Event streams.

export type { EventReaderOptions, ReadStart, RecordedEvent } from './service/event-stream.ts';

// Errors of the platform.

export { type ErrorCode, errorTable } from './errors/error-table.ts';
export { type Effect, FlotillaError, isFlotillaError } from './errors/flotilla-error.ts';
