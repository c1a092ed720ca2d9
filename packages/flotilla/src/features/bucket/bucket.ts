import type { ByteRange } from '../../call/files/file-server.ts';
import type { FileContent } from '../../call/files/send-file.ts';
import type { FileRules } from '../../contract/file-fields.ts';
import type { StoredFile } from '../../contract/file-values.ts';

/** Options of `Bucket.downloadUrl`. */
export interface DownloadUrlOptions {
	/** 1_000 to 604_800_000. Default: 900_000, which is 15 minutes. */
	readonly expiresInMs?: number;
	/** As in `download()`. */
	readonly inline?: boolean;
}

/** Options of `Bucket.uploadUrl`. */
export interface UploadUrlOptions extends FileRules {
	/** The name that the file gets. */
	readonly name: string;
	/** The upload must begin within this time: 1_000 to 604_800_000. Default: 900_000, which is 15 minutes. */
	readonly expiresInMs?: number;
}

/**
 * The files of a service, as the tenant of the running call sees them. Use it outside of `tx` and `read`: within them it
 * fails with `FLOTILLA_TX_NESTED`. An unreachable store gives `FLOTILLA_UNAVAILABLE`.
 */
export interface Bucket {
	/** Returns the file with this key; `undefined` if there is none. */
	get(key: string): Promise<StoredFile | undefined>;
	/** Reads a file, or a range of it, in constant memory. The stream fails with `FLOTILLA_FILE_GONE` if its bytes are deleted. */
	open(file: StoredFile, range?: ByteRange): ReadableStream<Uint8Array>;
	/** Writes a file in constant memory. It is deleted after a day unless a transaction keeps it with `t.bucket.put`. */
	upload(
		content: FileContent,
		options: { readonly name: string; readonly type?: string },
	): Promise<StoredFile>;
	/**
	 * Returns a URL at which anybody can GET a file until the URL expires or the file is deleted. It is a path on the gateway,
	 * unless the setting `publicUrl` names the store.
	 */
	downloadUrl(file: StoredFile, options?: DownloadUrlOptions): Promise<string>;
	/** Returns a path on the gateway to which anybody can PUT one file, and the id under which `uploaded` finds that. */
	uploadUrl(options: UploadUrlOptions): Promise<{ readonly url: string; readonly id: string }>;
	/** Returns the file that has arrived at an upload URL; `undefined` if none has, or a transaction has kept it already. */
	uploaded(id: string): Promise<StoredFile | undefined>;
}

/** The files of a service within a transaction. The changes commit with it. */
export interface BucketTransaction {
	/** Returns the file with this key; `undefined` if there is none. */
	get(key: string): Promise<StoredFile | undefined>;
	/**
	 * Keeps an upload under a key, and deletes the file that has had that key. To rename it, pass `{ ...file, name }`.
	 *
	 * @param key 1 to 500 characters. It never becomes a path.
	 * @throws {FlotillaError} `FLOTILLA_FILE_GONE`: the upload has expired, has another key already, or belongs to
	 *   another tenant or service.
	 */
	put(key: string, file: StoredFile): Promise<void>;
	/** Deletes a file, and returns whether there was one. Its bytes are removed one to two minutes after the commit. */
	delete(key: string): Promise<boolean>;
}
