// Replaces `flotilla/migrations` for simulated processes, which have no files. Migrations are sources, like modules.

import type { Migration } from 'flotilla';
import { migrationsFrom as readMigrations } from 'flotilla/migrations';
import { runOutside } from '../kernel/kernel.ts';

const byDirectory = new Map<string, readonly Migration[]>();

/** Reads each directory once for each thread. Each process gets its own copy. */
export function migrationsFrom(directory: URL | string): readonly Migration[] {
	const read = () => runOutside(() => readMigrations(directory));
	return byDirectory.getOrInsertComputed(String(directory), read).map((one) => ({ ...one }));
}
