/**
 * Locks with fencing tokens, and leader election: `service(contract, { uses: [locks] }, …)`.
 *
 * @module
 */

export { locks } from './features/locks/feature.ts';
export type { HeldLock, Leadership, LockOptions } from './features/locks/lock.ts';
export { SqlLocks } from './features/locks/sql-locks.ts';
