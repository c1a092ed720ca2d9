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
	/** Reads `length` bytes, at least 1, in chunks of any size. Returns `undefined` if the object does not exist. */
	read(path: string, offset: number, length: number): Promise<readonly Uint8Array[] | undefined>;
	/** Removes an object, complete or not. Does nothing if it is missing. */
	remove(path: string): Promise<void>;
	/** Returns a URL at which browsers get an object from the store itself, with these response headers. */
	presign?(
		path: string,
		headers: Readonly<Record<string, string>>,
		expiresInMs: number,
	): Promise<string>;
}

/** A bucket of S3, or of a compatible server. */
export interface S3Options {
	/** The bucket itself: `https://NAME.s3.REGION.amazonaws.com`, or `http://HOST:9000/NAME`. */
	readonly url: string;
	/** The same bucket as browsers reach it. With it, they download from there. */
	readonly publicUrl?: string | undefined;
	/** Default: the one in the URL, or `us-east-1`. */
	readonly region?: string | undefined;
	readonly accessKeyId: string;
	readonly secretAccessKey: string;
	readonly sessionToken?: string | undefined;
}

/** The object stores of a host: either one that serves all buckets whatever their settings say, as in a simulation, or real ones. */
export type ObjectStores =
	| { readonly fixed: ObjectStore }
	| {
			/** @param directory A path, or a `file:` URL. */
			openDirectory(directory: string): Promise<ObjectStore>;
			/** @param warn Called if the server is down. */
			openS3(options: S3Options, warn: (error: string) => void): Promise<ObjectStore>;
	  };
