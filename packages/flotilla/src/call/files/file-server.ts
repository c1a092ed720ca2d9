import type { FileRules } from '../../contract/file-fields.ts';
import type { StoredFile } from '../../contract/file-values.ts';
import type { Encodable } from '../../transport/frame-writer.ts';

/** An object in the bucket of a service. `''` stands for no tenant. */
export interface ObjectAddress {
	readonly tenant: string;
	readonly id: string;
}

export interface PartRequest {
	readonly tenant: string;
	/** The response for the part before; absent for the first. */
	readonly after?: WrittenPart | undefined;
	readonly offset: number;
	/** The id of the signed URL that has allowed the upload. */
	readonly ticket?: string | undefined;
	/** Present in the last part. */
	readonly last?: Pick<StoredFile, 'name' | 'type' | 'checksum'> | undefined;
}

export interface WrittenPart {
	readonly id: string;
	/** See `ObjectPart`. */
	readonly progress: string;
}

export interface ByteRange {
	readonly offset: number;
	readonly length: number;
}

/** The request that a signed URL allows. */
export type Grant = { readonly tenant: string } & (
	| { readonly method: 'GET'; readonly file: StoredFile; readonly inline: boolean }
	| ({ readonly method: 'PUT'; readonly ticket: string; readonly name: string } & FileRules)
);

/**
 * The bucket of one service, as gateways and clients reach it. It keeps nothing in memory between two requests, so any
 * instance can serve each. The id of an object is random, and knowing it is the permission.
 */
export interface FileServer {
	readonly service: string;
	write(request: PartRequest, bytes: Uint8Array): Promise<WrittenPart>;
	/** @throws {FlotillaError} `FLOTILLA_FILE_GONE` */
	read(request: ObjectAddress & ByteRange): Promise<readonly Uint8Array[]>;
	/** Deletes an upload that no call has got. */
	discard(request: ObjectAddress): Promise<void>;
	/** @throws {FlotillaError} `FLOTILLA_SIGNED_URL_INVALID`: the token is invalid or has expired. `FLOTILLA_FILE_GONE` */
	grantOf(request: { readonly token: string }): Promise<Grant>;
}

/** The name of the requests between instances. */
export const filesHandler = 'files';

/** Signed URLs are `/_files/SERVICE/TOKEN`. */
export const signedUrlPrefix = '/_files';

export function placeOfFile(file: StoredFile): { readonly service: string; readonly id: string } {
	const [service = '', id = ''] = String(file?.['~object']).split('/');
	return { service, id };
}

export function isStoredFile(value: unknown): value is StoredFile {
	return typeof (value as Partial<StoredFile> | undefined)?.['~object'] === 'string';
}

/** A request is a line of JSON, followed by the bytes of a part. */
export function encodeFileRequest(head: object, bytes: Uint8Array = new Uint8Array()): Encodable {
	const line = Buffer.from(`${JSON.stringify(head)}\n`);
	return {
		sizeBytes: line.length + bytes.length,
		writeTo: (frame, at) => frame.set(bytes, at + line.copy(frame, at)),
	};
}

/** Responds to the request of another instance. */
export async function serveFileRequest(
	body: Uint8Array,
	serverOf: (service: string) => FileServer,
): Promise<Uint8Array | string> {
	const end = body.indexOf(0x0a);
	const { service, method, request } = JSON.parse(new TextDecoder().decode(body.subarray(0, end)));
	const server = serverOf(service);
	if (method === 'read') {
		const chunks = await server.read(request);
		return chunks.length === 1 ? (chunks[0] as Uint8Array) : Buffer.concat(chunks);
	}
	if (method === 'grantOf') return JSON.stringify(await server.grantOf(request));
	if (method === 'discard') return server.discard(request).then(() => 'null');
	if (method !== 'write') throw new TypeError(`Buckets have no method '${method}'.`);
	// The body is a view, which is valid only until the first await.
	const bytes = new Uint8Array(body.subarray(end + 1));
	const written = await server.write(request, bytes);
	// Frees the copy, which has lived too long for a minor collection.
	bytes.buffer.transfer(0);
	return JSON.stringify(written);
}
