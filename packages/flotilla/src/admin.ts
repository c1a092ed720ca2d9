/**
 * The operator API: define the admin operations of a feature, and call those of a running app. Nothing here needs Node.
 *
 * @module
 */

export {
	type AdminCommand,
	type AdminHandlers,
	type Administration,
	type Administrations,
	type AdminQuery,
	administer,
	administerServices,
} from './admin/administer.ts';
export {
	applyInBulk,
	type BulkClient,
	type BulkOptions,
	type BulkProgress,
	type BulkSelection,
	selectInBulk,
} from './admin/bulk-action.ts';
export type { BulkBatch, BulkItem, BulkRequest, BulkResult } from './admin/bulk-contract.ts';
export {
	type AdminClient,
	type AdminConnection,
	type AdminOrigin,
	adminClient,
	allPages,
	connectAdmin,
	describeFailure,
	pages,
} from './admin/client.ts';
export {
	type AdminContract,
	type AdminDefinition,
	type AdminOperation,
	type AdminScope,
	adminContract,
} from './admin/contract.ts';
export { CredentialsAdmin } from './admin/credentials-contract.ts';
export type { FailedWork, WorkKind } from './admin/failed-work.ts';
export { GroupCommitAdmin } from './admin/group-commit-contract.ts';
export { type AdminEndpoint, type LocalPort, localEndpoints } from './admin/http-route.ts';
export { type LeaseStatus, LeasesAdmin } from './admin/lease-contract.ts';
export { type OperationDescription, OperationsAdmin } from './admin/operations-contract.ts';
export type { Listing, Pager, SortKey } from './admin/page.ts';
export {
	type LinkStatus,
	ProcessesAdmin,
	ProcessHealth,
	ProcessStatus,
} from './admin/process-contract.ts';
export type { QueueFilter } from './admin/queue-filter.ts';
export type { AdminCallOptions, AdminPage, AdminRequest } from './admin/request.ts';
export type { AdminFailure } from './admin/route.ts';
export type { ById, NoInput, SchemaOf } from './admin/schemas.ts';
export {
	type FailedWorkDetails,
	FailedWorkSchema,
	WorkAdmin,
	type WorkBulkFilter,
	type WorkFilter,
	type WorkId,
} from './admin/work-contract.ts';

// The admin contracts of the built-in features.

export {
	type AggregateDetails,
	type AggregateSelection,
	AggregatesAdmin,
} from './features/event-sourcing/admin-contract.ts';
export {
	EventsAdmin,
	type LogFilter,
	type LoggedEvent,
	ReaderStatus,
} from './features/events/admin/admin-contract.ts';
export {
	type JobAction,
	type JobDetails,
	JobFilter,
	JobSummary,
	JobsAdmin,
} from './features/jobs/admin/admin-contract.ts';
export {
	type ByCommand,
	type LaneSummary,
	LanesAdmin,
} from './features/jobs/admin/lanes-contract.ts';
export { LockStatus, LocksAdmin } from './features/locks/admin-contract.ts';
export {
	type ProjectionProgress,
	ProjectionsAdmin,
} from './features/projections/admin-contract.ts';
export {
	GroupStatus,
	type MemberPosition,
	MembersAdmin,
	ReplicationAdmin,
} from './features/replication/admin-contract.ts';
export {
	type SagaAction,
	type SagaDetails,
	SagaFilter,
	type SagaJournal,
	type SagaStepDetails,
	SagaSummary,
	SagasAdmin,
} from './features/sagas/admin/admin-contract.ts';
export {
	type TransactionDecision,
	TransactionInDoubt,
	TransactionsAdmin,
} from './features/two-phase-commit/admin-contract.ts';
