import { drained } from '@flotilla/http';
import type { FileTransfers, StoredFile } from 'flotilla/internal';
import { fileHeaders, fileTransferLimits } from 'flotilla/internal/files';
import type { HandlerParts } from '../handler-parts.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';
import { namesTag } from '../responses/entity-tag.ts';
import { noRoomForResponse } from '../responses/unsent-bytes.ts';

interface ServedFile {
	readonly file: StoredFile;
	readonly tenant: string | undefined;
	readonly inline: boolean;
	readonly headers?: ResponseHeaders;
}

/** A client must read so much within `stallTimeoutMs`. */
const WRITE_BYTES = 262_144;
const FAST_READ_MS = 250;

/** Responds with a file or a range of it (RFC 9110, section 14), as fast as the client reads. */
export async function respondWithFile(
	context: RequestContext,
	parts: HandlerParts,
	{ file, tenant, inline, headers: given }: ServedFile,
): Promise<void> {
	const { method, headers: asked } = context.request;
	const { sizeBytes } = file;
	const etag = `"${encodeURIComponent(file.checksum)}"`;
	const caching = `${given?.['cache-control'] ?? 'private, no-cache'}, no-transform`;
	const common = { ...given, etag, 'cache-control': caching, 'accept-ranges': 'bytes' };
	const isRead = method === 'GET' || method === 'HEAD';
	if (isRead && namesTag(asked['if-none-match'], etag)) return context.respond(304, common);
	const isSameFile = (asked['if-range'] ?? etag) === etag;
	const range = method === 'GET' && isSameFile ? rangeOf(asked.range, sizeBytes) : undefined;
	if (range?.length === 0)
		return context.respond(416, { ...common, 'content-range': `bytes */${sizeBytes}` });
	const described = fileHeaders(file, inline);
	// A sandbox keeps browsers from showing a PDF, and the types that they may show run no script.
	const isShown = described['content-disposition'].startsWith('inline');
	const headers = {
		...common,
		...described,
		...(!isShown && { 'content-security-policy': "default-src 'none'; sandbox" }),
		'referrer-policy': 'no-referrer',
		'content-length': `${range?.length ?? sizeBytes}`,
		...(range && {
			'content-range': `bytes ${range.offset}-${range.offset + range.length - 1}/${sizeBytes}`,
		}),
	};
	if (method === 'HEAD') return context.respond(200, headers);
	const pieces = (parts.fleet.files as FileTransfers).read({
		file,
		tenant,
		range,
		nextReadBytes: pacedReads(context, parts),
	});
	await writePieces(context, parts, { pieces, status: range ? 206 : 200, headers });
}

/** Charges each read to the client. Only one that has taken the last read quickly gets a large one. */
function pacedReads(
	{ unsent }: RequestContext,
	{ fleet }: HandlerParts,
): (bytesMax: number) => number {
	const { readBytes, fastReadBytes } = fileTransferLimits;
	let lastMs = Number.NEGATIVE_INFINITY;
	return (bytesMax) => {
		const nowMs = fleet.host.clock.monotonicMs();
		const sizes = nowMs - lastMs < FAST_READ_MS ? [fastReadBytes, readBytes] : [readBytes];
		lastMs = nowMs;
		const bytes = sizes.map((one) => Math.min(one, bytesMax)).find((one) => unsent.hold(one));
		if (bytes === undefined) throw noRoomForResponse('none');
		return bytes;
	};
}

/** Returns the one range of a header, with the length 0 if the file has no such bytes. Others are ignored, as the RFC allows. */
function rangeOf(header: string | undefined, sizeBytes: number) {
	const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/i.exec(header ?? '') ?? [];
	if (first === '' && last === '') return undefined;
	if (first !== '' && last !== '' && Number(last) < Number(first)) return undefined;
	const offset = first === '' ? Math.max(0, sizeBytes - Number(last)) : Number(first);
	const end = first === '' || last === '' ? sizeBytes : Math.min(sizeBytes, Number(last) + 1);
	return { offset, length: Math.max(0, end - offset) };
}

interface FileResponse {
	readonly pieces: AsyncIterable<Uint8Array>;
	readonly status: number;
	readonly headers: ResponseHeaders;
}

/** The head waits for the first piece, so that a missing file gets its own status. */
async function writePieces(
	context: RequestContext,
	{ fleet, limits }: HandlerParts,
	{ pieces, status, headers }: FileResponse,
): Promise<void> {
	const { response } = context;
	const begin = (): void => {
		if (!response.headersSent) context.writeHead(status, context.headerList(headers));
	};
	try {
		for await (const piece of pieces) {
			begin();
			for (let at = 0; at < piece.length; at += WRITE_BYTES) {
				if (response.write(piece.subarray(at, at + WRITE_BYTES))) continue;
				if (
					response.destroyed ||
					!(await drained(response, fleet.host.clock, limits.stallTimeoutMs))
				)
					return;
			}
		}
	} catch (error) {
		if (!response.headersSent) throw error;
		context.recordProblem(error);
		// The client must not take a part for the whole.
		response.destroy();
		return;
	}
	begin();
	response.end();
}
