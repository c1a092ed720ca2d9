import { contractInvalid } from './contract-invalid.ts';

/**
 * Every error code of the platform: when it arises, whether anything took effect (a single
 * error may be more precise), the HTTP status of the gateway's response, and what to do.
 */
export const errorTable = {
	// Errors in definitions, detected at startup.
	FLOTILLA_CONTRACT_INVALID: {
		when: 'A contract breaks a rule, for example with a schema that has no JSON form, or an HTTP route without `auth`.',
		effect: contractInvalid.effect as 'none',
		status: 500,
		remedy: contractInvalid.remedy as string,
	},
	FLOTILLA_SERVICE_INVALID: {
		when: 'A service does not implement its contract or lacks a feature, or an app lacks a service that another needs.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the service or the app as described in the message.',
	},
	FLOTILLA_CONFIGURATION: {
		when: 'A configuration key is unknown or has an invalid value, or a required server setting is missing.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the configuration and restart.',
	},
	FLOTILLA_FILE_ENCODING: {
		when: 'A file or the standard input is not UTF-8.',
		effect: 'none',
		status: 500,
		remedy: 'Save it with that encoding, not as UTF-16 or Windows-1252.',
	},
	FLOTILLA_MODULE_FAILED: {
		when: 'A module of the app cannot be loaded: it has a syntax error, imports something that is missing, or throws.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the module and restart.',
	},
	// Calls.
	FLOTILLA_INPUT_INVALID: {
		when: 'An input does not match the schema of the operation.',
		effect: 'none',
		status: 422,
		remedy: 'Fix the fields listed in the message.',
	},
	FLOTILLA_OUTPUT_INVALID: {
		when: 'A handler or an external API returned a value that does not match the output schema of its operation, or a step of a saga one that cannot be stored.',
		effect: 'unknown',
		status: 500,
		remedy: 'Fix the contract, or the handler if it is yours.',
	},
	FLOTILLA_DEADLINE_EXCEEDED: {
		when: 'The deadline of the call passed before its response arrived.',
		effect: 'unknown',
		status: 504,
		remedy:
			'Retry with the same idempotency key. If this happens often, raise the `timeoutMs` of the operation or the `callTimeoutMs` limit.',
	},
	FLOTILLA_CANCELLED: {
		when: 'The caller cancelled the call, or was cancelled itself.',
		effect: 'unknown',
		status: 499,
		remedy: 'To learn whether a command took effect, retry it with the same idempotency key.',
	},
	FLOTILLA_UNAVAILABLE: {
		when: 'The service does not run in this process, is stopping, or cannot be reached.',
		effect: 'none',
		status: 503,
		remedy: 'Retry later.',
	},
	FLOTILLA_HANDLER_FAILED: {
		when: 'A handler threw an error that its contract does not declare: a bug in the service.',
		effect: 'unknown',
		status: 500,
		remedy: 'Search the logs of the service for the trace id.',
	},
	FLOTILLA_EXTERNAL_FAILED: {
		when: 'An external API could not be reached, was busy, or has failed.',
		effect: 'unknown',
		status: 503,
		remedy:
			'Retry later. If the effect is unknown and the API does not deduplicate the command, first check there whether it took effect.',
	},
	FLOTILLA_EXTERNAL_IN_DOUBT: {
		when: 'A retry reached a command that its external API does not deduplicate, and an earlier attempt has sent it without learning the outcome.',
		effect: 'unknown',
		status: 409,
		remedy:
			'Check in the external system whether it took effect. To send it again, retry the failed job or saga, or use a new idempotency key.',
	},
	FLOTILLA_EXTERNAL_REJECTED: {
		when: 'An external API responded with an error or a redirect that its contract does not declare.',
		effect: 'none',
		status: 500,
		remedy: 'See `details.body`. Fix the request, the URL or the token, or declare the error.',
	},
	FLOTILLA_DOUBLE_INCOMPLETE: {
		when: 'A test called an operation or a method that its double does not implement.',
		effect: 'none',
		status: 501,
		remedy: 'Add a function for the operation to the double, or remove the call.',
	},
	FLOTILLA_OVERLOADED: {
		when: 'The request could not start in time, or a limit on in-flight or queued work was reached.',
		effect: 'none',
		status: 503,
		remedy: 'Retry later, with backoff. If this load is normal, add capacity or raise the limit.',
	},
	FLOTILLA_RATE_LIMITED: {
		when: 'A client exceeded its rate limit.',
		effect: 'none',
		status: 429,
		remedy: 'Retry after the delay given in the Retry-After header.',
	},
	FLOTILLA_CALL_IN_TX: {
		when: 'A transaction called a service, which would hold its locks while waiting for the network, or changed a CRDT.',
		effect: 'none',
		status: 500,
		remedy: 'Make the call before the transaction, or emit an event in it.',
	},
	FLOTILLA_CALL_OUTSIDE_STEP: {
		when: 'A saga called a service between its steps. That code runs again after each wait, failure and crash.',
		effect: 'none',
		status: 500,
		remedy: 'Make the call inside `s.step`.',
	},
	FLOTILLA_WAITS_OVERLAP: {
		when: 'A saga began to wait for a signal, although its code had gone on without the result of an earlier wait for it. That one may have lost a race, and would swallow the signal.',
		effect: 'none',
		status: 500,
		remedy:
			'Use `timeoutMs` or `s.waitForAny`, or pass `s.wait` directly to `Promise.race`. Give parallel branches their own signals. Then retry the saga.',
	},
	// Locks.
	FLOTILLA_LOCK_BUSY: {
		when: 'A lock could not be acquired within `waitMs`.',
		effect: 'none',
		status: 503,
		remedy: 'Retry later.',
	},
	FLOTILLA_LOCK_LOST: {
		when: 'A lock holder, waiter or leader stalled or could not reach the store, so another one may now hold the lock.',
		effect: 'none',
		status: 503,
		remedy: 'Acquire the lock again, then reread the data that it protects.',
	},
	FLOTILLA_DEADLOCK: {
		when: 'Calls are waiting for locks in a cycle, and this call was aborted as the youngest.',
		effect: 'none',
		status: 503,
		remedy: 'Retry. Acquire locks in the same order everywhere, and each only once.',
	},
	// Authentication.
	FLOTILLA_UNAUTHENTICATED: {
		when: 'A token is invalid, or is missing where the operation requires one, or an instance failed to prove that it knows the fleet token.',
		effect: 'none',
		status: 401,
		remedy: 'Send a valid bearer token.',
	},
	FLOTILLA_FORBIDDEN: {
		when: 'The principal lacks the scope that the operation requires, an instance acted for a service that it does not run, or no mesh rule allows the call.',
		effect: 'none',
		status: 403,
		remedy: 'Use a token that has the scope. In a mesh, add a rule.',
	},
	FLOTILLA_TENANT_REQUIRED: {
		when: 'Code that runs for no tenant used an id that a tenant has, or would have read the events of a tenant.',
		effect: 'none',
		status: 500,
		remedy:
			'Pass the option `tenant`, do the work in a job with `tenant`, or say `allTenants: true`.',
	},
	FLOTILLA_WRONG_SHARD: {
		when: 'A call reached a shard that does not have its tenant. Flotilla follows the tenant, so a caller sees this only if a move outlasts its deadline.',
		effect: 'none',
		status: 503,
		remedy: 'Retry later. If it lasts, run `flotilla shards list`, and finish or abort the move.',
	},
	FLOTILLA_CROSS_SHARD: {
		when: 'A sharded service did something that no single shard can do, such as SQL without a tenant, or a transaction for two tenants.',
		effect: 'none',
		status: 500,
		remedy: 'Do it in a job with the option `tenant`, or in a service that is not sharded.',
	},
	FLOTILLA_MOVE_REJECTED: {
		when: 'A tenant cannot move to another shard now. It stays where it was.',
		effect: 'none',
		status: 409,
		remedy: 'Fix the problem described in the message.',
	},
	FLOTILLA_IDENTITY_EXPIRED: {
		when: 'The certificate of a process in a mesh has expired, because the control plane did not renew it.',
		effect: 'none',
		status: 503,
		remedy: 'Start the control plane, then restart that process with a new join token.',
	},
	// Idempotency keys.
	FLOTILLA_IDEMPOTENCY_KEY_REUSED: {
		when: 'An idempotency key was reused with a different input.',
		effect: 'none',
		status: 422,
		remedy: 'Use a new idempotency key for a new command, or send the original input.',
	},
	FLOTILLA_NONDETERMINISTIC_RETRY: {
		when: 'A command was retried, and its handler called another command with a different input.',
		effect: 'unknown',
		status: 500,
		remedy:
			'Use the same input on every attempt: derive new ids from `call.commandId`, and take timestamps from the input. If the order of calls varies, give each an `idempotencyKey`.',
	},
	FLOTILLA_IDEMPOTENCY_KEY_EXPIRED: {
		when: 'An idempotency key generated by the platform is older than the retention period of results.',
		effect: 'none',
		status: 422,
		remedy: 'Check with a query whether the command took effect, then use a new key.',
	},
	FLOTILLA_IF_MATCH_MISSING: {
		when: 'A request to change a versioned resource has no `If-Match` header.',
		effect: 'none',
		status: 428,
		remedy: 'Read the resource first, and send its `ETag` in `If-Match`.',
	},
	FLOTILLA_IDEMPOTENCY_KEY_INVALID: {
		when: 'An idempotency key is empty, too long, or contains characters that are not allowed.',
		effect: 'none',
		status: 400,
		remedy: 'Use 1 to 255 printable ASCII characters; a UUID is best.',
	},
	// Transactions.
	FLOTILLA_TX_EXTERNAL_AWAIT: {
		when: 'A transaction awaited something other than its own statements.',
		effect: 'none',
		status: 500,
		remedy: 'Do the other work before the transaction; inside it, await only methods of `t`.',
	},
	FLOTILLA_TX_CLOSED: {
		when: 'A statement was issued after its transaction had ended, or a transaction was opened after its command had ended.',
		effect: 'none',
		status: 500,
		remedy:
			'Await every statement inside the transaction, and the transaction inside its command; a forgotten `await` is the usual cause.',
	},
	FLOTILLA_CALLER_FAILED: {
		when: 'A handler or a saga step called a command, or changed a CRDT, after its failure had been reported.',
		effect: 'none',
		status: 500,
		remedy:
			'To finish this work although another branch of `Promise.all` fails, use `Promise.allSettled`. Start timers in `start`, not in a handler.',
	},
	FLOTILLA_TX_NESTED: {
		when: '`tx` or `read` was called inside a transaction, nested transactions overlap, or the rollback of one has undone work beside it.',
		effect: 'none',
		status: 500,
		remedy: 'Pass `t` along instead of opening another transaction. Await each nested one.',
	},
	FLOTILLA_TX_SECOND: {
		when: 'A command opened a second transaction, which cannot commit together with the first.',
		effect: 'done',
		status: 500,
		remedy: 'Merge them into one `tx`, or split the command into two. In a saga, use `s.tx`.',
	},
	FLOTILLA_TX_RESULT_MISMATCH: {
		when: 'A command returned something other than the result that its transaction recorded.',
		effect: 'done',
		status: 500,
		remedy: 'Return the result of `tx` unchanged: a retry gets the recorded result.',
	},
	FLOTILLA_ATOMIC_CALL: {
		when: 'A command was called inside `atomic` in a way that prevents it from joining the transaction, or a CRDT was changed there.',
		effect: 'none',
		status: 500,
		remedy:
			'Call one command per service, directly from `atomic`, without an idempotency key. The command must use a transaction, so it cannot be `idempotent: true`. Change CRDTs after `atomic`.',
	},
	FLOTILLA_ATOMIC_ABORTED: {
		when: 'A distributed transaction lost a participant, or a participant or an operator aborted it before the commit decision.',
		effect: 'none',
		status: 503,
		remedy: 'Retry with the same idempotency key: nothing was changed in any service.',
	},
	FLOTILLA_TX_OUTSIDE_COMMAND: {
		when: '`tx` was called outside a command: queries must not change anything.',
		effect: 'none',
		status: 500,
		remedy: 'Use `read`, or make the operation a command.',
	},
	FLOTILLA_ROW_COUNT: {
		when: '`t.one` found no row or more than one, or `t.all` exceeded the `rowsPerQuery` limit.',
		effect: 'none',
		status: 500,
		remedy: 'Use `t.first` if a row may be missing, and paginate large results.',
	},
	FLOTILLA_ROW_INVALID: {
		when: 'A row does not match the schema of the statement that read it. If validation fails in `t.all`, `details.rowIndex` is its place in the result, from 0.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the query or the schema, or repair the data with a migration.',
	},
	FLOTILLA_SAGA_COMPENSATED: {
		when: 'The saga of a command was compensated, because it was cancelled or met an error that its contract does not declare.',
		effect: 'none',
		status: 500,
		remedy:
			'Fix the cause given in the message, then resend the command with a new idempotency key.',
	},
	FLOTILLA_SAGA_FAILED: {
		when: 'The saga of a command has failed, and waits for an operator. Its completed steps remain.',
		effect: 'unknown',
		status: 500,
		remedy:
			'Fix the cause given in the message, and retry or cancel the saga with `flotilla sagas`. The same idempotency key then gets its result.',
	},
	FLOTILLA_SAGA_TERMINATED: {
		when: 'An operator has terminated the saga of a command. Its completed steps were not compensated.',
		effect: 'unknown',
		status: 500,
		remedy: 'Look at its steps with `flotilla sagas show`, and correct their effects by hand.',
	},
	FLOTILLA_SAGA_NOT_FOUND: {
		when: 'Code awaited the result or read the stream of a saga that has not started, belongs to another command, or ended more than `sagaRetentionMs` ago.',
		effect: 'none',
		status: 404,
		remedy: 'Check the id. `sagaStatus` returns `undefined` for such a saga.',
	},
	FLOTILLA_SAGA_INCOMPATIBLE: {
		when: 'This version of the code cannot continue the journal of an unfinished saga. The start is rejected, or the saga waits for another version.',
		effect: 'none',
		status: 500,
		remedy:
			'Guard changed steps with `s.patched`, and convert changed inputs and results with `from`. `flotilla sagas check` lists all such sagas.',
	},
	// Databases.
	FLOTILLA_DATABASE_CONSTRAINT: {
		when: 'A statement violates a database constraint.',
		effect: 'none',
		status: 500,
		remedy: 'Check in the transaction that writes, or use `on conflict`.',
	},
	FLOTILLA_DATABASE_STATEMENT: {
		when: 'The database rejected a statement.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the SQL as described in the message.',
	},
	FLOTILLA_TRANSACTION_TOO_LARGE: {
		when: 'One transaction changes more than a replicated database can log at once. `details` has `bytes` and `limitBytes`.',
		effect: 'none',
		status: 413,
		remedy:
			'Write less data in one transaction: change many rows in batches, and store large files elsewhere.',
	},
	FLOTILLA_DATABASE_CONTENTION: {
		when: 'A transaction conflicted with others on every attempt, or timed out waiting for a row lock.',
		effect: 'none',
		status: 503,
		remedy: 'Retry later, or change fewer rows in one transaction.',
	},
	FLOTILLA_DATABASE_UNAVAILABLE: {
		when: 'The database cannot be reached or opened.',
		effect: 'none',
		status: 503,
		remedy: 'Check its address and its log, then retry.',
	},
	FLOTILLA_DATABASE_FULL: {
		when: 'The disk of the database is full.',
		effect: 'none',
		status: 503,
		remedy: 'Free disk space, then retry.',
	},
	FLOTILLA_DATABASE_CORRUPT: {
		when: 'A database file is corrupt or is not a database.',
		effect: 'none',
		status: 500,
		remedy: 'Restore the whole data directory from a backup; this process did not change it.',
	},
	FLOTILLA_DATABASE_IN_USE: {
		when: 'Another process has the embedded database open for writing.',
		effect: 'none',
		status: 500,
		remedy: 'Stop the other process, or move the service to PostgreSQL.',
	},
	FLOTILLA_COMMIT_UNKNOWN: {
		when: 'The connection to the database broke during a commit.',
		effect: 'unknown',
		status: 503,
		remedy: 'Retry with the same idempotency key: the command cannot take effect twice.',
	},
	FLOTILLA_MIGRATION_CHANGED: {
		when: 'A migration was edited, removed or reordered after it had been applied, or a newer version applied one that is incompatible with this version.',
		effect: 'none',
		status: 500,
		remedy:
			'Restore the original migration and add a new one for the change, or run the newer version. If both texts have run somewhere, list the old checksum in `formerChecksums`. In development you may delete the data instead.',
	},
	FLOTILLA_MIGRATION_FAILED: {
		when: 'The database rejected a migration, or the migration got no lock in time.',
		effect: 'none',
		status: 500,
		remedy:
			'Fix the cause, and start again. The migration was rolled back, unless it has `transaction: false`.',
	},
	FLOTILLA_MIGRATION_NOT_PORTABLE: {
		when: 'A migration uses a feature that SQLite or PostgreSQL lacks.',
		effect: 'none',
		status: 500,
		remedy:
			"Write portable SQL or separate SQL for each dialect, or declare the dialect of the service: `database: { dialect: 'postgres' }`.",
	},
	FLOTILLA_EVENT_UNREADABLE: {
		when: 'The contract cannot read a stored event: it was removed or changed, its schema version is newer or ambiguous, or an upcaster failed.',
		effect: 'none',
		status: 500,
		remedy:
			'Keep the event in the contract, with all its upcasters in `from`. If the reader is older than the emitter, upgrade it.',
	},
	FLOTILLA_POSITION_INVALID: {
		when: 'A token is malformed, or a token or the start of an event reader refers to a position that never existed in its log.',
		effect: 'none',
		status: 400,
		remedy: 'Pass the token exactly as you received it.',
	},
	FLOTILLA_POSITION_EXPIRED: {
		when: 'Events were deleted from the log before an event reader had read them, or the log has lost the event of a token in a failover or a restore.',
		effect: 'none',
		status: 410,
		remedy:
			'Start a new reader and reload the state. If events were deleted, consider a longer `eventRetentionMs`.',
	},
	FLOTILLA_PROJECTION_BEHIND: {
		when: 'A projection did not catch up with the token of a read in time, or is still being built.',
		effect: 'none',
		status: 503,
		remedy: 'Retry later. `flotilla events projections` shows the lag and its cause.',
	},
	FLOTILLA_CRDT_FULL: {
		when: 'A write would grow a CRDT, or all CRDTs of its service together, beyond the size limit.',
		effect: 'none',
		status: 503,
		remedy: 'Remove entries, spread the value over the keys of a map, or keep it in the database.',
	},
	FLOTILLA_AGGREGATE_UNREADABLE: {
		when: 'The history of an aggregate contains an event that the code can no longer read, or is missing a version.',
		effect: 'none',
		status: 500,
		remedy:
			'Keep the event in the aggregate, with all its upcasters in `from`, or list it in `retired`. `flotilla events verify` detects corruption.',
	},
	FLOTILLA_RESULT_ERASED: {
		when: 'A command was retried, but its recorded result has been erased along with personal data.',
		effect: 'done',
		status: 410,
		remedy: 'Do not send the command again. Read the current state with a query.',
	},
	FLOTILLA_RESULT_OF_OTHER_VERSION: {
		when: 'A retry or a saga has met a response that another major version of the contract has stored, and nothing converts it.',
		effect: 'done',
		status: 409,
		remedy:
			'Give `olderVersion` the conversion `recorded`, or retry in the version of the first attempt. Do not use a new key.',
	},
	FLOTILLA_RESULT_UNREADABLE: {
		when: 'A command was retried or a saga continues, but its stored result is encrypted with a key that the process lacks.',
		effect: 'unknown',
		status: 503,
		remedy: 'Add the earlier key to `FLOTILLA_ENCRYPTION_KEY`, after the current one. Then retry.',
	},
	FLOTILLA_JOB_UNREADABLE: {
		when: 'The command of an unfinished job was removed, or its input has changed.',
		effect: 'none',
		status: 500,
		remedy:
			'Keep the command, with a default or an upcaster (`from`) for each change of its input, until its jobs have finished. Or run the earlier version and discard them with `flotilla jobs discard`.',
	},
	FLOTILLA_WORK_CRASHED: {
		when: 'A process exited while it was retrying a job, an event, a saga, a projection or a connector message.',
		effect: 'unknown',
		status: 500,
		remedy:
			'If this repeats, the work probably runs out of memory or crashes the process: fix its handler. `flotilla work` lists it.',
	},
	FLOTILLA_WORK_STILL_FAILED: {
		when: 'An operator tried to discard a saga, a projection or a schedule, or retried a projection that needs a rebuild or a message that is still invalid.',
		effect: 'none',
		status: 409,
		remedy: 'The work is still listed by `flotilla work`.',
	},
	// The process and its environment.
	FLOTILLA_DATA_NEWER: {
		when: 'The data directory was written by a newer version.',
		effect: 'none',
		status: 500,
		remedy: 'Run that version. The data was not changed.',
	},
	FLOTILLA_BACKUP_FAILED: {
		when: 'A backup, a restore or a move was rejected, or could not be completed.',
		effect: 'none',
		status: 500,
		remedy: 'The source of the copy is unchanged.',
	},
	FLOTILLA_DATA_MISMATCH: {
		when: 'The data directory belongs to another app, its description file is unreadable, or starting would ignore existing data.',
		effect: 'none',
		status: 500,
		remedy: 'Follow the instructions in the message, or choose another data directory.',
	},
	FLOTILLA_LOCKED: {
		when: 'Another process holds the lock on a file or directory.',
		effect: 'none',
		status: 500,
		remedy: 'Stop the other process, or choose another directory.',
	},
	FLOTILLA_DISK_FAILED: {
		when: 'A disk operation failed.',
		effect: 'unknown',
		status: 500,
		remedy: 'Check the disk and the system logs.',
	},
	FLOTILLA_DISK_FULL: {
		when: 'The disk is full.',
		effect: 'unknown',
		status: 503,
		remedy: 'Free disk space, then retry.',
	},
	FLOTILLA_DISK_DENIED: {
		when: 'The operating system denied access to a file or directory.',
		effect: 'none',
		status: 500,
		remedy: 'Grant the process access, or choose another directory.',
	},
	FLOTILLA_ADDRESS_IN_USE: {
		when: 'Another process is already listening on the address.',
		effect: 'none',
		status: 500,
		remedy: 'Stop the other process, or choose another port.',
	},
	FLOTILLA_ADDRESS_UNAVAILABLE: {
		when: 'The address cannot be bound on this machine.',
		effect: 'none',
		status: 500,
		remedy: 'Choose an address of this machine and a port that the process may bind.',
	},
	FLOTILLA_CONNECTION_FAILED: {
		when: 'A connection could not be established.',
		effect: 'none',
		status: 503,
		remedy: 'Check that the other side is running and reachable.',
	},
	FLOTILLA_CONNECTION_LOST: {
		when: 'The connection to another instance broke during a request.',
		effect: 'unknown',
		status: 503,
		remedy: 'Retry with the same idempotency key: the command cannot take effect twice.',
	},
	FLOTILLA_ADMIN_OPERATION_UNKNOWN: {
		when: 'No process has an admin operation with this name, for example because the app does not use its feature.',
		effect: 'none',
		status: 404,
		remedy: 'Run `flotilla admin` to list the operations.',
	},
	FLOTILLA_ADMIN_NO_RESPONSE: {
		when: 'A process did not respond to an admin operation in time, or the connection to it broke.',
		effect: 'unknown',
		status: 504,
		remedy: 'Before you repeat a command, check whether it took effect.',
	},
	FLOTILLA_NOT_LISTENING: {
		when: 'An event reached an instance whose version does not subscribe to it.',
		effect: 'none',
		status: 503,
		remedy:
			'Complete the update. Another instance gets the event, or it is dropped if none subscribes. If the emitter runs in the same process, its key waits until that instance stops.',
	},
	FLOTILLA_FRAME_MALFORMED: {
		when: 'Another process sent data that is not a valid frame in this protocol version.',
		effect: 'none',
		status: 400,
		remedy:
			'Check which process is using the address; docs/reference/wire.md describes the protocol.',
	},
	FLOTILLA_HTTP_FAILED: {
		when: 'An outgoing HTTP request failed before its response was complete.',
		effect: 'unknown',
		status: 500,
		remedy: 'Retry if the request is idempotent.',
	},
	FLOTILLA_BODY_TOO_LARGE: {
		when: 'A body exceeds its size limit.',
		effect: 'none',
		status: 413,
		remedy: 'Send less data, or raise the limit if both sides have the memory for it.',
	},
	// Files.
	FLOTILLA_FILE_GONE: {
		when: 'A file has been deleted, its upload has expired, or it belongs to another tenant or service.',
		effect: 'none',
		status: 410,
		remedy: 'Look the file up again, or upload it again.',
	},
	FLOTILLA_SIGNED_URL_INVALID: {
		when: 'A signed URL of a bucket has expired, has been changed, or is for another method.',
		effect: 'none',
		status: 403,
		remedy: 'Ask for a new URL.',
	},
	// The gateway.
	FLOTILLA_UPSTREAM_FAILED: {
		when: 'A service behind a proxy route cannot be reached, or aborted its response.',
		effect: 'unknown',
		status: 502,
		remedy:
			'If the request had no effect, retry later. Otherwise, check what it did before you retry.',
	},
	FLOTILLA_PROXY_LOOP: {
		when: 'A request has passed so many proxy routes that it must be going in a loop.',
		effect: 'unknown',
		status: 508,
		remedy: "Check that neither 'to' nor 'mirror' of a proxy route leads back to the gateway.",
	},
	FLOTILLA_QUERY_TOO_LARGE: {
		when: 'A GraphQL request is too long, or costs more than the limit for a single request.',
		effect: 'none',
		status: 400,
		remedy: 'Split the document into several requests.',
	},
	FLOTILLA_REQUEST_MALFORMED: {
		when: 'A request contains malformed HTTP, JSON, UTF-8, or a malformed query string.',
		effect: 'none',
		status: 400,
		remedy: 'Fix the problem described in the message.',
	},
	FLOTILLA_ROUTE_UNKNOWN: {
		when: 'No operation matches this path.',
		effect: 'none',
		status: 404,
		remedy: 'Use a path listed in /openapi.json.',
	},
	FLOTILLA_METHOD_NOT_ALLOWED: {
		when: 'The path does not support the method of the request.',
		effect: 'none',
		status: 405,
		remedy: 'Use one of the methods in the Allow header.',
	},
	FLOTILLA_ORIGIN_NOT_ALLOWED: {
		when: 'A page from another origin opened a WebSocket, or made a call with a client certificate or the cookie of an operation.',
		effect: 'none',
		status: 403,
		remedy: 'Call it from a page served by the gateway, or add the origin of the page to `cors`.',
	},
	FLOTILLA_CONTENT_TYPE_UNSUPPORTED: {
		when: 'The content type of the body is not supported.',
		effect: 'none',
		status: 415,
		remedy: 'Send application/json; over gRPC, protobuf that is uncompressed or in gzip.',
	},
	FLOTILLA_EXPECTATION_FAILED: {
		when: 'The Expect header asks for something other than `100-continue`.',
		effect: 'none',
		status: 417,
		remedy: 'Send the request again without the Expect header.',
	},
	FLOTILLA_URI_TOO_LONG: {
		when: 'The query string exceeds its length limit.',
		effect: 'none',
		status: 414,
		remedy: 'Shorten the query string.',
	},
	FLOTILLA_REQUEST_TIMEOUT: {
		when: 'A request was not fully received before the timeout.',
		effect: 'none',
		status: 408,
		remedy: 'Check the connection, then send the request again.',
	},
	FLOTILLA_HEADERS_TOO_LARGE: {
		when: 'The headers exceed their size limit.',
		effect: 'none',
		status: 431,
		remedy: 'Send fewer or shorter headers.',
	},
	// The simulator.
	FLOTILLA_SIM_ESCAPE: {
		when: 'Code in a simulation used the real world: its clock, randomness, files, network, or threads.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the problem described in the message.',
	},
	FLOTILLA_SIM_STUCK: {
		when: 'Code in a simulation kept running without letting virtual time advance.',
		effect: 'unknown',
		status: 500,
		remedy: 'End the loop, or wait for a timer inside it.',
	},
	FLOTILLA_SIM_INVALID: {
		when: 'Simulations cannot start: their file or app cannot be imported, or exports no simulations.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the problem described in the message.',
	},
	// The command line.
	FLOTILLA_NODE_TOO_OLD: {
		when: 'A command was run with a version of Node.js that is too old.',
		effect: 'none',
		status: 500,
		remedy: 'Install the version given in the message, or a newer one.',
	},
	FLOTILLA_COMMANDS_MISSING: {
		when: 'A command was run, but neither `@flotilla/cli` nor `@flotilla/server` is installed.',
		effect: 'none',
		status: 500,
		remedy:
			'Run `npm install @flotilla/server`, and for development `npm install --save-dev @flotilla/cli`.',
	},
	FLOTILLA_HISTORY_UNREADABLE: {
		when: 'A history of operations cannot be checked: it is unreadable or contradicts itself.',
		effect: 'none',
		status: 500,
		remedy: 'Fix the line given in the message, or specify the file format with `--format`.',
	},
} as const;

/** A code of the platform, such as `FLOTILLA_LOCKED`. */
export type ErrorCode = keyof typeof errorTable;

/** Whether this version knows a code: a newer server may send codes that an older client lacks. */
export function isErrorCode(code: string): code is ErrorCode {
	return Object.hasOwn(errorTable, code);
}
