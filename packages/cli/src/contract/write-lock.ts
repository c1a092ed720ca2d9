import { contractsIn, lockPath, readLock } from '@flotilla/server/project';
import type { App } from 'flotilla';
import { addFields, type ContractsLock } from 'flotilla/internal';
import { writeText } from './write-text.ts';

/** The width of a line of the file, and that of a tab in it. */
const LINE_MAX = 120;
const TAB = 2;

export function writeLock(path: string, lock: ContractsLock): void {
	writeText(path, `${lockText(lock)}\n`);
}

/** JSON for people who review it: each value that fits is on one line. */
function lockText(value: unknown, indent = ''): string {
	const line = JSON.stringify(value);
	const isShort = indent.length * TAB + line.length <= LINE_MAX;
	if (typeof value !== 'object' || value === null || isShort) return line;
	const below = `${indent}\t`;
	const members = Object.entries(value).map(([name, member]) => {
		const label = Array.isArray(value) ? '' : `${JSON.stringify(name)}: `;
		return `${below}${label}${lockText(member, below)}`;
	});
	const [open, close] = Array.isArray(value) ? '[]' : '{}';
	return `${open}\n${members.join(',\n')}\n${indent}${close}`;
}

/** Numbers the fields that the lock of an app lacks, if it has a lock. */
export function extendLock(app: App, directory: string): void {
	const path = lockPath(directory);
	const old = readLock(path);
	if (old === undefined) return;
	const { lock, added } = addFields(old, contractsIn(app));
	if (added.length > 0) writeLock(path, lock);
}
