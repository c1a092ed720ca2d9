/**
 * For packages that add an engine or another host: the interfaces of the host, the common parts of
 * all databases, and the implementation on Node.
 *
 * @module
 */

// The wire.
export { describeFrames } from './call/describe-frames.ts';
// Databases.
export { currentContext } from './context/current.ts';
export { addressIn, lastingAddress, type WorkOrigin } from './context/identity.ts';
export { blockingMarks } from './database/migrations/blocking-marks.ts';
export { schemaOf } from './database/migrations/service-schema.ts';
export { exactNumber, isSameDecimal } from './database/rows/exact-numbers.ts';
export { dateOf, textOfDate } from './database/rows/postgres-times.ts';
// The client of every database server.
export {
	connectionShortage,
	connectionsPerService,
	type PlannedInstances,
	peakConnections,
} from './database/server/connection-budget.ts';
export type { ServerConnection, TransactionStart } from './database/server/server-connection.ts';
export { ServerDatabase, type ServerDatabaseOptions } from './database/server/server-database.ts';
export type { ReplicaServer } from './database/server/server-replica.ts';
// For query libraries, whose transactions are savepoints.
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
	type SqliteDatabaseOptions,
	type SqliteFile,
} from './database/sqlite/sqlite-database.ts';
export { sqliteError } from './database/sqlite/sqlite-errors.ts';
export { StatementCache } from './database/sqlite/statement-cache.ts';
export { rejectReservedVerb } from './database/statements/portable-statement.ts';
// SQLite, for hosts that provide their own connections.
export { clearSqlTemplates } from './database/statements/sql-templates.ts';
export { withCauses } from './errors/error-text.ts';
export { rejectUnknownOptions } from './errors/unknown-options.ts';
// The interfaces of the host.
export type {
	Broker,
	BrokerClient,
	BrokerMessage,
	FollowOptions,
	PublishedEvent,
} from './host/broker.ts';
export type { Clock, Timer } from './host/clock.ts';
export type {
	Cryptography,
	KeyPair,
	PasswordOptions,
	PrivateKey,
	PublicKey,
} from './host/cryptography.ts';
export type {
	AutocommitSession,
	Database,
	DatabaseDeclaration,
	DatabaseInspection,
	Databases,
	Dialect,
	ExclusiveOptions,
	Isolation,
	OpenDatabaseOptions,
	PreparedTransaction,
	QueueLimit,
	RawColumn,
	RawRow,
	ReadReplica,
	ReplicaRead,
	ScriptSession,
	ServerCapacity,
	SharingObstacle,
	SqlArray,
	SqlInteger,
	SqlJson,
	SqlResult,
	SqlRow,
	SqlSession,
	SqlStatement,
	SqlValue,
} from './host/database.ts';
export { toolPrefix } from './host/database.ts';
export type { Disk, DiskFile, DiskLock, OpenOptions } from './host/disk.ts';
// Faults.
export { type FaultName, type FaultPoint, type FaultPoints, faults } from './host/faults.ts';
export { formatLimits } from './host/format-limits.ts';
export type { Host } from './host/host.ts';
export { hostLimits } from './host/limits.ts';
export type {
	LockClaim,
	LockPlace,
	LockQueues,
	LockStore,
	LockTicket,
	QueuedClaim,
} from './host/lock-store.ts';
export { decodeClaim, encodeClaim } from './host/lock-store.ts';
export type { LogRecord, LogSink } from './host/logs.ts';
export type {
	Address,
	ByteStream,
	ByteStreamHandlers,
	ConnectOptions,
	Listener,
	ListenOptions,
	Network,
} from './host/network.ts';
export type { RandomSource } from './host/random.ts';
export { eitherRegistry, serviceName } from './host/registry.ts';
export { checkTokens, namesFile, type Tokens, tokensOf } from './host/secrets.ts';
export { type PlatformState, type PlatformStateEntry, platformStates } from './host/states.ts';
export { isTypedText, type TextKind, type TypedText, typedText } from './host/typed-text.ts';
// The limits, for packages that check a configuration without loading the runtime.
export {
	defaultLimits,
	type LimitDefinition,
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
export { printable, serviceOfRecord } from './node/log-line.ts';
export { meshFetch } from './node/mesh-fetch.ts';
export { type NodeHostOptions, nodeHost } from './node/node-host.ts';
export { PasswordHasher } from './node/password-hash.ts';
export { alternativeNames } from './node/peer-identity.ts';
export { keepingLastValid, secretReader } from './node/secret-file.ts';
export { NodeSqliteConnection } from './node/sqlite-connection.ts';
export { decodeText, readTextFile } from './node/text-file.ts';
export { connectingTls, listeningTls } from './node/tls-options.ts';
export { makeDataDirectory } from './run/data-directory.ts';
// The token of a fleet, for the tools of operators.
export { withToken } from './run/fleet-token.ts';
export { resolveLimits, resolveLimitTable, shutdownTimeoutMs } from './run/resolve-limits.ts';
export { storesSecrets } from './service/stored-secrets.ts';
// The one reader of SQL text.
export { describe, descriptionOf, textOf } from './sql/describe.ts';
export type { Description } from './sql/description.ts';
export { codeOf, type Token, tokenize } from './sql/lexer.ts';
export { type ScriptStatement, splitScript } from './sql/script.ts';
export { afterPhrase, beginsWith, hasPhrase, isSyntax, itemsAt, nameOf } from './sql/tokens.ts';
// For exporters of telemetry.
export { bucketBoundsSeconds } from './telemetry/histogram.ts';
export { bareMessage } from './transport/error-body.ts';
export { transportLimits } from './transport/limits.ts';
export type { CallClaims, CertifiedProcess, Mesh } from './transport/mesh.ts';
// Rates that several processes count together.
export type {
	RateClaim,
	RateGrant,
	RateStore,
	SharedRates,
} from './transport/resilience/rate-store.ts';
