/** A file whose bytes are in the bucket of a service. It is plain JSON, so jobs and sagas can carry it. */
export interface StoredFile {
	/** The sender's name for it, without directories, control characters and characters that a file system rejects. */
	readonly name: string;
	/** The media type that the sender has declared, in lower case and without parameters. */
	readonly type: string;
	readonly sizeBytes: number;
	/** Equal for equal bytes: the SHA-256 of the SHA-256 digests of its parts of 5 MiB, in hexadecimal. */
	readonly checksum: string;
	/** The place of its bytes. */
	readonly '~object': string;
}

/** A short file as plain data, for tests and scenarios. */
export interface TextFile {
	readonly name: string;
	readonly type: string;
	readonly text: string;
}

/** A file that a client receives. Read its bytes once, with one of the methods. */
export interface Download {
	readonly name: string;
	/** `application/octet-stream` in the place of a type that browsers execute, such as HTML, SVG or JavaScript. */
	readonly type: string;
	readonly sizeBytes: number;
	/** Reads it in constant memory. The stream fails if a part is missing. */
	stream(): ReadableStream<Uint8Array>;
	blob(): Promise<Blob>;
	/** Decodes it as UTF-8. */
	text(): Promise<string>;
}

/** Lists the files in the value of a field. A browser's input in which no file is chosen has an empty one without a name. */
export function chosenFiles(value: unknown): readonly unknown[] {
	return [value].flat().filter((one) => (one as File)?.name !== '' || (one as File).size !== 0);
}

/** The methods are not enumerable, so a download is logged and compared by its data. */
export function downloadOf(
	{ name, type, sizeBytes }: Pick<Download, 'name' | 'type' | 'sizeBytes'>,
	stream: Download['stream'],
): Download {
	const whole = () => new Response(stream(), { headers: { 'content-type': type } });
	return Object.defineProperties({ name, type, sizeBytes } as Download, {
		stream: { value: stream },
		blob: { value: () => whole().blob() },
		text: { value: () => whole().text() },
	});
}
