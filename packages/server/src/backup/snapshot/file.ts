import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, open, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { isFlotillaError } from 'flotilla';
import { byteLinesOf } from '../../lines.ts';
import { backupLimits } from '../limits.ts';
import { fail } from '../options.ts';
import { FORMAT, type Head, headSchema, recordSchema, type SnapshotRecord } from './format.ts';

/** The file appears only when it is complete and durable. Only its owner may read it, because it has keys. */
export async function writeSnapshot(
	path: string,
	records: AsyncIterable<Head | SnapshotRecord>,
): Promise<void> {
	const partial = `${path}.${randomUUID().slice(0, 8)}.partial`;
	await mkdir(dirname(path), { recursive: true, mode: 0o700 }).catch((cause) =>
		fail(
			`The directory ${dirname(path)} for the snapshot cannot be created: ${reasonOf(cause)}.`,
			cause,
		),
	);
	try {
		await pipeline(
			linesWithChecksum(records),
			createGzip({ level: 1, chunkSize: 65_536 }),
			createWriteStream(partial, { flags: 'wx', mode: 0o600, flush: true }),
		);
		await rename(partial, path);
		await syncDirectory(dirname(path));
	} catch (thrown) {
		const cause = thrown as NodeJS.ErrnoException | undefined;
		// Other errors come from the records.
		if (cause?.path !== partial && cause?.code !== 'ENOSPC') throw thrown;
		fail(`The snapshot ${path} cannot be written: ${reasonOf(cause)}.`, cause);
	} finally {
		await rm(partial, { force: true });
	}
}

export async function syncDirectory(path: string): Promise<void> {
	await using directory = await open(path);
	await directory.sync();
}

async function* linesWithChecksum(records: AsyncIterable<object>): AsyncIterable<Buffer | string> {
	const hash = createHash('sha256');
	for await (const record of records) {
		const line = Buffer.from(`${JSON.stringify(record)}\n`);
		if (line.length > backupLimits.recordBytes)
			fail(
				`A row has more than ${backupLimits.recordBytes} bytes as JSON, which a snapshot cannot hold.`,
			);
		hash.update(line);
		yield line;
	}
	yield `${JSON.stringify({ sha256: hash.digest('hex') })}\n`;
}

/**
 * Yields the head, then the records. They can be trusted only once it has ended.
 *
 * @param onShare Gets the part of the file that has been read.
 * @throws {FlotillaError} `FLOTILLA_BACKUP_FAILED`
 */
export async function* readSnapshot(
	path: string,
	onShare: (share: number) => void,
): AsyncGenerator<Head | SnapshotRecord, undefined> {
	const unreadable = (cause: NodeJS.ErrnoException): never =>
		fail(`The snapshot ${path} cannot be read: ${reasonOf(cause)}.`, cause);
	const { size } = await stat(path).catch(unreadable);
	const file = createReadStream(path);
	const gunzip = createGunzip({ chunkSize: 65_536 });
	// The reader of `gunzip` gets the error.
	pipeline(file, gunzip).catch(() => {});
	const hash = createHash('sha256');
	let state: 'head' | 'records' | 'ended' = 'head';
	try {
		for await (const line of byteLinesOf(gunzip, backupLimits.recordBytes)) {
			const json = JSON.parse(line.toString());
			onShare(file.bytesRead / size);
			if (state === 'ended') throw new Error('It continues after its checksum.');
			if (state === 'records' && json.sha256 !== undefined) {
				if (json.sha256 !== hash.digest('hex')) throw new Error('Its checksum is wrong.');
				state = 'ended';
				continue;
			}
			if (json.flotillaSnapshot > FORMAT)
				fail(
					`The snapshot ${path} has format ${Number(json.flotillaSnapshot)}; this version supports up to ${FORMAT}.`,
				);
			hash.update(line);
			yield state === 'head' ? headSchema.parse(json) : recordSchema.parse(json);
			state = 'records';
		}
		if (state !== 'ended') throw new Error('It ends before its checksum.');
	} catch (cause) {
		if (isFlotillaError(cause)) throw cause;
		if ((cause as NodeJS.ErrnoException).syscall) unreadable(cause as NodeJS.ErrnoException);
		fail(`${path} is damaged or truncated, or is no snapshot.`, cause);
	}
}

/** The usual errors of the file system, in words. */
const REASONS: Readonly<Record<string, string>> = {
	ENOENT: 'there is no such file or directory',
	EISDIR: 'it is a directory. Name one of its files',
	EEXIST: 'a file has that name',
	ENOTDIR: 'a part of the path is a file',
	EACCES: 'this user lacks the permission',
	EROFS: 'the file system is read-only',
	ENOSPC: 'the disk is full',
};

function reasonOf({ code = '', message }: NodeJS.ErrnoException): string {
	return REASONS[code] ?? message;
}
