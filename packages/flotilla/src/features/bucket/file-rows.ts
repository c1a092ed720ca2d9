import * as z from 'zod';
import { placeOfFile } from '../../call/files/file-server.ts';
import { safeFileName, safeFileType } from '../../contract/file-names.ts';
import type { StoredFile } from '../../contract/file-values.ts';
import type { Reader, Writer } from '../../database/session/session.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import { bucketLimits } from './limits.ts';

/** The service and the tenant whose files a statement sees. */
export interface Owner {
	readonly service: string;
	readonly tenant: string;
}

const Row = z.object({
	id: z.string(),
	name: z.string(),
	type: z.string(),
	sizeBytes: z.int(),
	checksum: z.string(),
});
const State = z.object({ state: z.string(), fileKey: z.string().nullable() });

export function fileOf(
	service: string,
	{ id, ...rest }: Omit<StoredFile, '~object'> & { readonly id: string },
): StoredFile {
	return { ...rest, '~object': `${service}/${id}` };
}

/** By the wall clock. The expiry clock may lag behind that of another instance, whose sweep would then come too early. */
export function dueIn({ clock }: Host, delayMs: number): number {
	return Math.floor(clock.wallMs()) + delayMs;
}

export function fileGone(why: string): FlotillaError {
	return new FlotillaError('FLOTILLA_FILE_GONE', why);
}

function isKey(key: string): boolean {
	if (typeof key !== 'string')
		throw new TypeError(`The key of a file must be a string, not ${typeof key}.`);
	return (
		key !== '' && key.length <= bucketLimits.keyLength && key.isWellFormed() && !key.includes('\0')
	);
}

export async function keptFile(
	t: Reader,
	{ service, tenant }: Owner,
	key: string,
): Promise<StoredFile | undefined> {
	if (!isKey(key)) return undefined;
	const row = await t.first(Row)`
		select id, name, type, size_bytes, checksum from flotilla_files where tenant = ${tenant} and file_key = ${key}`;
	return row && fileOf(service, row);
}

export async function uploadedFile(
	t: Reader,
	{ service, tenant }: Owner,
	ticket: string,
): Promise<StoredFile | undefined> {
	if (!isKey(ticket)) return undefined;
	const row = await t.first(Row)`
		select id, name, type, size_bytes, checksum from flotilla_files
		where ticket = ${ticket} and tenant = ${tenant} and state = 'uploaded' order by id limit 1`;
	return row && fileOf(service, row);
}

/** @param dueMs When its bytes are removed. */
export async function deleteFile(
	t: Writer,
	{ tenant }: Owner,
	key: string,
	dueMs: number,
): Promise<boolean> {
	if (!isKey(key)) return false;
	const { changes } = await t.run`
		update flotilla_files set state = 'deleted', file_key = null, due_ms = ${dueMs}
		where tenant = ${tenant} and file_key = ${key}`;
	return changes > 0;
}

/** @param replace Deletes the file that has the key. */
export async function keepFile(
	t: Writer,
	{ service, tenant }: Owner,
	{ key, file }: { readonly key: string; readonly file: StoredFile },
	replace: () => Promise<unknown>,
): Promise<void> {
	if (!isKey(key))
		throw new TypeError(
			`The key of a file must be 1 to ${bucketLimits.keyLength} characters of valid Unicode, without U+0000.`,
		);
	const { id } = placeOfFile(file);
	const row = await t.first(
		State,
	)`select state, file_key from flotilla_files where id = ${id} and tenant = ${tenant}`;
	const gone = () =>
		fileGone(
			`The bucket of '${service}' has no such upload: it has expired, is kept under another key, or belongs to another tenant or service.`,
		);
	// Before the first write, because the caller may catch the error and commit.
	if (row?.state !== 'uploaded' && row?.fileKey !== key) throw gone();
	if (row.fileKey !== key) await replace();
	const { changes } = await t.run`
		update flotilla_files
		set state = 'kept', file_key = ${key}, due_ms = null, name = ${safeFileName(file.name)}, type = ${safeFileType(file.type)}
		where id = ${id} and tenant = ${tenant} and state in ('uploaded', 'kept')`;
	if (changes === 0) throw gone();
}
