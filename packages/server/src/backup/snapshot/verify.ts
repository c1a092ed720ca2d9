import { type CopyOptions, type CopyResult, fail } from '../options.ts';
import { readSnapshot } from './file.ts';
import type { Head } from './format.ts';

type Observers = Pick<CopyOptions, 'signal' | 'onProgress'>;

/**
 * Reads a whole snapshot, and checks its checksum and the number of rows in each table.
 *
 * @throws {FlotillaError} `FLOTILLA_BACKUP_FAILED`
 */
export async function verifySnapshot(file: string, options: Observers = {}): Promise<CopyResult> {
	return resultOf(await verifiedHead(file, options));
}

export async function verifiedHead(file: string, { signal, onProgress }: Observers): Promise<Head> {
	const records = readSnapshot(file, (share) => onProgress?.({ phase: 'verifying', share }));
	const head = (await records.next()).value as Head;
	const missing = new Map(
		head.services.flatMap(({ name, tables }) =>
			tables.map((table) => [`${name}.${table.name}`, table.rows]),
		),
	);
	for await (const record of records) {
		signal?.throwIfAborted();
		if ('crdt' in record && !head.crdts.includes(record.service))
			fail(`${file} is damaged: it has unlisted CRDTs of '${record.service}'.`);
		if (!('table' in record)) continue;
		const key = `${record.service}.${record.table}`;
		missing.set(key, (missing.get(key) ?? 0) - record.rows.length);
	}
	for (const [table, rows] of missing) {
		if (rows !== 0) fail(`${file} is damaged: ${table} has the wrong number of rows.`);
	}
	return head;
}

export function resultOf({ takenAt, lockedMs, warnings, services }: Head): CopyResult {
	return {
		takenAt,
		lockedMs,
		warnings,
		rows: services.flatMap(({ tables }) => tables).reduce((sum, { rows }) => sum + rows, 0),
	};
}
