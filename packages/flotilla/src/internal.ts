// Shared by the packages of Flotilla, and by nobody else: any release may change it.

export { admissionLimits } from './call/admission/limits.ts';
export { OutcomeAdmission } from './call/admission/outcome-admission.ts';
export { type AdmissionControl, ProcessAdmission } from './call/admission/process-admission.ts';
export type { NewRequest } from './call/admission/waiting-room.ts';
export { describeFrames } from './call/describe-frames.ts';
export { errorMakers } from './call/error-makers.ts';
export { type ExternalClient, type ExternalRequest, isSafeToRepeat } from './call/external-api.ts';
export type { FileTransfers } from './call/files/file-transfers.ts';
export { isUnrecorded } from './call/invalid-retry.ts';
export { mapSagaError, misuse } from './call/misuse.ts';
export { isPending } from './call/pending-result.ts';
export { isAdmissionRejection } from './call/retry.ts';
export { bracketPairs, httpRequestOf } from './client/request.ts';
export { Cancellation } from './context/cancellation.ts';
export { isConsistency, Seen } from './context/consistency.ts';
export { currentContext } from './context/current.ts';
export { uuidV7 } from './context/identifiers.ts';
export { addressIn, lastingAddress, type WorkOrigin } from './context/identity.ts';
export { identityOf, isTenant, tenantLengthMax } from './context/principal.ts';
export { TraceContext } from './context/trace-context.ts';
export { asyncApiDocument } from './contract/asyncapi.ts';
export { accountPathOf, checkHttp, isAppHeader } from './contract/check-http.ts';
export { checkUnions } from './contract/check-unions.ts';
export {
	type ContractChange,
	compareLocks,
	type Party,
	parties,
	type Verdict,
} from './contract/compatibility/changes.ts';
export { type Form, formsOf, type LocatedSchema } from './contract/compatibility/forms.ts';
export {
	addFields,
	type ContractsLock,
	fieldNumbers,
	type LockedContract,
	lockContracts,
} from './contract/compatibility/lock.ts';
export { protocolKind } from './contract/compatibility/protocol-kinds.ts';
export type { HttpOperation, Operation } from './contract/compile-operations.ts';
export { definitionOf } from './contract/definition-of.ts';
export type { DocumentOptions } from './contract/document.ts';
export type { FileField } from './contract/file-fields.ts';
export type { StoredFile } from './contract/file-values.ts';
export { type FieldPlace, placeOf } from './contract/http-places.ts';
export { basePathOf, contractMediaType, routeTagOf } from './contract/http-shape.ts';
export { jsonSchemaDocument } from './contract/json-schema.ts';
export {
	cookieName,
	type OpenApiOptions,
	openApiDocument,
	responseBodyOf,
} from './contract/openapi.ts';
export { tokenSourcesOfAll } from './contract/openapi-security.ts';
export {
	type ProtobufAnnotations,
	protobufAnnotationsOf,
	protoFieldName,
	wrappedScalars,
} from './contract/protobuf/annotations.ts';
export { capitalized, grpcMethodOf, grpcServiceOf } from './contract/protobuf/grpc-names.ts';
export { type Issue, type JsonSchema, resolveReference, wireSchema } from './contract/schema.ts';
export { missingScope, scopesOf } from './contract/scopes.ts';
export { fitsAny, foreignFields } from './contract/union-values.ts';
export {
	allowedTypes,
	deleteUnknownFields,
	itemSchemas,
	type KnownField,
	keySchemas,
	knownFields,
	leavesOfAll,
	unknownFields,
} from './contract/unknown-fields.ts';
export { wireForm } from './contract/wire-form.ts';
export { blockingMarks } from './database/migrations/blocking-marks.ts';
export { schemaOf } from './database/migrations/service-schema.ts';
export {
	exactNumber,
	isRoundedInteger,
	isSameDecimal,
	parseForeignJson,
	roundingProblem,
} from './database/rows/exact-numbers.ts';
export { dateOf, textOfDate } from './database/rows/postgres-times.ts';
export { rowObjects } from './database/rows/row-objects.ts';
export {
	CONNECTION_REMEDY,
	connectionShortage,
	connectionsPerService,
	peakConnections,
	sharedConnections,
} from './database/server/connection-budget.ts';
export { Branch, type BranchPath, currentBranches, runNested } from './database/session/branch.ts';
export { singleStatement } from './database/session/single-statement.ts';
export { makeDurable } from './database/sqlite/durability.ts';
export { enforceForeignKeys } from './database/sqlite/foreign-keys.ts';
export type {
	ChangesetConnection,
	SqliteConnection,
	SqliteStatement,
	SqliteValue,
} from './database/sqlite/sqlite-connection.ts';
export {
	type EmbeddedDatabases,
	SqliteDatabase,
	type SqliteFile,
} from './database/sqlite/sqlite-database.ts';
export { sqliteError } from './database/sqlite/sqlite-errors.ts';
export { StatementCache } from './database/sqlite/statement-cache.ts';
export { rejectReservedVerb } from './database/statements/portable-statement.ts';
export { clearSqlTemplates } from './database/statements/sql-templates.ts';
export { isErrorCode } from './errors/error-table.ts';
export { withCauses } from './errors/error-text.ts';
export { editDistance, nearest } from './errors/nearest.ts';
export { rejectProblems, rejectUnknownOptions } from './errors/unknown-options.ts';
export { listenerLocks, toolPrefix } from './host/database.ts';
export { faults } from './host/faults.ts';
export { InFlight } from './host/in-flight.ts';
export { hostLimits } from './host/limits.ts';
export { eitherRegistry, serviceName } from './host/registry.ts';
export { checkTokens, namesFile, type Tokens, tokensOf } from './host/secrets.ts';
export { type PlatformState, platformStates } from './host/states.ts';
export { isTypedText, typedText } from './host/typed-text.ts';
export {
	defaultLimits,
	type Limits,
	type LimitTable,
	type LimitValues,
	limitTable,
} from './limits.ts';
export { bindError } from './node/bind.ts';
export { NodeCryptography } from './node/cryptography.ts';
export { NodeDatabases } from './node/databases.ts';
export { inEmptyContext } from './node/empty-context.ts';
export { endOfTurn } from './node/end-of-turn.ts';
export { serviceOfRecord } from './node/log-line.ts';
export { LogView } from './node/log-view.ts';
export { PasswordHasher } from './node/password-hash.ts';
export { alternativeNames } from './node/peer-identity.ts';
export { type Process, processChannel } from './node/process.ts';
export { keepingLastValid, secretReader } from './node/secret-file.ts';
export { NodeSqliteConnection } from './node/sqlite-connection.ts';
export { printable } from './node/terminal-text.ts';
export { decodeText, readTextFile } from './node/text-file.ts';
export { connectingTls, listeningTls } from './node/tls-options.ts';
export { makeDataDirectory } from './run/data-directory.ts';
export { withToken } from './run/fleet-token.ts';
export { resolveLimits, resolveLimitTable, shutdownTimeoutMs } from './run/resolve-limits.ts';
export { cryptographyOfCalls } from './service/cryptography-of-calls.ts';
export { replacedResource } from './service/resource.ts';
export { storesSecrets } from './service/stored-secrets.ts';
export { type FeatureMembers, isResource, resourcesOf, withResources } from './service/uses.ts';
export { describe, descriptionOf, textOf } from './sql/describe.ts';
export type { Description } from './sql/description.ts';
export { codeOf, type Token, tokenize } from './sql/lexer.ts';
export { splitScript } from './sql/script.ts';
export { afterPhrase, beginsWith, hasPhrase, isSyntax, itemsAt, nameOf } from './sql/tokens.ts';
export { bucketBoundsSeconds } from './telemetry/histogram.ts';
export type { SpanShape } from './telemetry/spans.ts';
export { bareMessage } from './transport/error-body.ts';
export { transportLimits } from './transport/limits.ts';
export type { CallClaims, CertifiedProcess, Mesh } from './transport/mesh.ts';
export { Ejections } from './transport/resilience/ejections.ts';
export { type Rate, RateLimiter } from './transport/resilience/rate-limiter.ts';
export { callingContext, requireDatabase } from './work/calling-context.ts';
