import { type CopyOptions, type CopyResult, fail } from '../options.ts';
import { readSnapshot } from './file.ts';
import { type Head, sourceName } from './format.ts';

type Observers = Pick<CopyOptions, 'signal' | 'onProgress'>;

/**
 * Reads a whole snapshot, and checks its checksum and that its rows are those that its head lists.
 *
 * @throws {FlotillaError} `FLOTILLA_BACKUP_FAILED`
 */
export async function verifySnapshot(file: string, options: Observers = {}): Promise<CopyResult> {
	return resultOf(await verifiedHead(file, options));
}

export async function verifiedHead(file: string, { signal, onProgress }: Observers): Promise<Head> {
	const records = readSnapshot(file, (share) => onProgress?.({ phase: 'verifying', share }));
	const head = (await records.next()).value as Head;
	const damaged = (problem: string): never => fail(`${file} is damaged: ${problem}.`);
	if (new Set(head.services.map(sourceName)).size < head.services.length)
		damaged('it lists a service twice');
	// A restore reads the records in the order of the head.
	const missing = head.services.flatMap((one) =>
		one.tables
			.filter(({ rows }) => rows !== 0)
			.map((table) => ({ service: sourceName(one), ...table })),
	);
	for await (const record of records) {
		signal?.throwIfAborted();
		const [next] = missing;
		if ('crdt' in record && (next || !head.crdts.includes(record.service)))
			damaged(`it has unexpected CRDTs of '${record.service}'`);
		if (!('table' in record)) continue;
		const place = `${record.service}.${record.table}`;
		if (next?.service !== record.service || next.name !== record.table)
			return damaged(`it has unexpected rows of ${place}`);
		if (record.rows.some((row) => row.length !== next.columns.length))
			damaged(`a row of ${place} has the wrong number of values`);
		next.rows -= record.rows.length;
		if (next.rows === 0) missing.shift();
	}
	for (const { service, name } of missing)
		damaged(`${service}.${name} has the wrong number of rows`);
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
