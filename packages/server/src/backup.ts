/**
 * Portable snapshots of a whole app: the functions behind `flotilla backup`, `restore` and `move`.
 *
 * @module
 */

export { backUp } from './backup/back-up.ts';
export { type MoveOptions, move } from './backup/move.ts';
export type { BackUpOptions, CopyOptions, CopyProgress, CopyResult } from './backup/options.ts';
export { type RestoreOptions, restore } from './backup/restore.ts';
export { verifySnapshot } from './backup/snapshot/verify.ts';
