/** One part of an object. All parts but the last have `formatLimits.filePartBytes`. */
export interface ObjectPart {
	/** The caller may reuse them once the write has ended. */
	readonly bytes: Uint8Array;
	/** The bytes before this part. */
	readonly offset: number;
	readonly isLast: boolean;
	/** The result of the write before; `''` for the first part. */
	readonly progress: string;
}

/**
 * Keeps the bytes of files. An object is written once and never changes. It has no state between the parts of an
 * object, so different processes may write them. A path has letters, digits, `-` and `/`.
 */
export interface ObjectStore {
	/** Writes the next part, and returns the `progress` for the one after. The object is durable after its last part. */
	write(path: string, part: ObjectPart): Promise<string>;
	/** Reads `length` bytes, at least 1. Returns `undefined` if the object does not exist. */
	read(path: string, offset: number, length: number): Promise<Uint8Array | undefined>;
	/** Removes an object, complete or not. Does nothing if it is missing. */
	remove(path: string): Promise<void>;
	/** Returns a URL at which browsers get an object from the store itself, with these response headers. */
	presign?(
		path: string,
		headers: Readonly<Record<string, string>>,
		expiresInMs: number,
	): Promise<string>;
}
