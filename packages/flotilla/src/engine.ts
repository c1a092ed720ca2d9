/**
 * For packages that add an engine: the interfaces that a database, a broker, a store of locks or rates, or a whole host
 * implements, and the host on Node.
 *
 * @module
 */

export type { HistoryMarks } from './database/server/replica-history.ts';
export type {
	LeftState,
	NotificationChannel,
	ServerConnection,
	SessionCheck,
	TransactionStart,
} from './database/server/server-connection.ts';
export { ServerDatabase, type ServerDatabaseOptions } from './database/server/server-database.ts';
export type { ReplicaServer } from './database/server/server-replica.ts';
export { SharedConnections, type SharedPool } from './database/server/shared-connections.ts';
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
export type { Disk, DiskFile, DiskLock, OpenOptions } from './host/disk.ts';
export type { FaultName, FaultPoint, FaultPoints } from './host/faults.ts';
export type { Host } from './host/host.ts';
export {
	decodeClaim,
	encodeClaim,
	type LockClaim,
	type LockPlace,
	type LockQueues,
	type LockStore,
	type LockTicket,
	type QueuedClaim,
} from './host/lock-store.ts';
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
export type { ObjectPart, ObjectStore, ObjectStores, S3Options } from './host/object-store.ts';
export type { RandomSource } from './host/random.ts';
export type { TextKind, TypedText } from './host/typed-text.ts';
export { meshFetch } from './node/mesh-fetch.ts';
export { type NodeHostOptions, nodeHost } from './node/node-host.ts';
export type {
	RateClaim,
	RateGrant,
	RateStore,
	SharedRates,
} from './transport/resilience/rate-store.ts';
