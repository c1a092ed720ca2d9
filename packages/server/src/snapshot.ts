// For @flotilla/simulator: reads and restores the snapshot from which a simulation starts. Not a stable interface.

export { journalPath } from './backup/crdt-files.ts';
export { restoreOnHost } from './backup/restore.ts';
export { readSnapshot } from './backup/snapshot/file.ts';
export type { Head, Row } from './backup/snapshot/format.ts';
export { resultOf } from './backup/snapshot/verify.ts';
