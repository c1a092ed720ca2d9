/**
 * Defines services: contracts as data, and their implementations as plain functions.
 *
 * @module
 */

// Contracts.

export type { Consistency } from './context/consistency.ts';
export type { CallOptions, Client, Result } from './contract/client.ts';
export { type Contract, contract } from './contract/contract.ts';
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
	type PersonalFields,
	type QueryDefinition,
	type StreamOf,
	stream,
	type Upcaster,
} from './contract/definition.ts';
export type { InputOf, OutputOf, Schema } from './contract/schema.ts';

// Services and apps.

export { sessionTables } from './authentication/session-tables.ts';
export type {
	KeySet,
	SessionOptions,
	Sessions,
	SessionTokens,
	VerificationKey,
} from './authentication/sessions.ts';
export type { Logger } from './call/logger.ts';
export type { ResilienceOptions, ResilientCaller } from './call/resilient.ts';
export type { Principal } from './context/principal.ts';
export type { Migration } from './database/migration.ts';
export type { Reader, Writer } from './database/session.ts';
export { json, list, type Sql, sql } from './database/sql.ts';
export {
	type RowChange,
	type RowChanges,
	type VersionedRows,
	versionedRows,
} from './database/versioned-rows.ts';
export type { Cryptography, KeyPair, PrivateKey, PublicKey } from './host/cryptography.ts';
export { type App, app } from './service/app.ts';
export type { Call, Delivery, Environment, Implementation } from './service/environment.ts';
export type { HeldLock, LockOptions } from './service/lock.ts';
export { type OlderVersion, olderVersion } from './service/older-version.ts';
export type { Saga, SagaTimeline } from './service/saga.ts';
export { type Service, type ServiceOptions, service } from './service/service.ts';
export type { Leadership, Needs, Transaction } from './service/transaction.ts';

// Projections and streams.

export { projection } from './features/projections/projection.ts';
export type { EventStreamOptions, StreamedEvent, StreamStart } from './service/event-stream.ts';
export type {
	Projecting,
	Projection,
	ProjectionDefinition,
	ProjectionTable,
} from './service/projection.ts';
// Event sourcing.

export type { Cause } from './context/cause.ts';
export { aggregate } from './features/event-sourcing/aggregate.ts';
export type {
	Aggregate,
	AggregateDefinition,
	AggregateEvent,
	HistoryEntry,
	NewEvent,
	Versioned,
} from './features/event-sourcing/definition.ts';

// CRDTs.

export {
	type Crdt,
	type CrdtCounter,
	type CrdtMap,
	type CrdtRegister,
	type CrdtSet,
	counter,
	mapOf,
	register,
	set,
} from '@flotilla/protocols/crdt';

// State machines for parties that do not trust each other.

export type {
	StateMachineHandlers,
	StateMachineOptions,
	StateMachineSettings,
} from './features/byzantine/definition.ts';
export { replicatedStateMachine } from './features/byzantine/machine.ts';

// The way to and from other systems.

export {
	type ExternalEvent,
	type InboundConnectorOptions,
	inboundConnector,
} from './features/connectors/inbound.ts';
export {
	type OutboundConnectorOptions,
	outboundConnector,
} from './features/connectors/outbound.ts';

// Errors of the platform.

export { type ErrorCode, errorTable } from './errors/error-table.ts';
export { type Effect, FlotillaError, isFlotillaError } from './errors/flotilla-error.ts';
