import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringOf } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { backoffMs } from '../host/backoff.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { ObjectPart, ObjectStore, S3Options } from '../host/object-store.ts';

interface S3Request {
	readonly method: string;
	/** The key of an object; `''` for the bucket. */
	readonly path: string;
	readonly query?: Readonly<Record<string, string>>;
	readonly headers?: Readonly<Record<string, string>>;
	readonly body?: Uint8Array | string;
}

interface S3Response {
	readonly status: number;
	readonly etag: string | undefined;
	readonly chunks: readonly Buffer[];
}

type Signer = typeof import('aws4fetch').AwsV4Signer;

const ATTEMPTS = 3;
const RETRY_FIRST_MS = 100;
const RETRY_MAX_MS = 1_000;
const SILENCE_MAX_MS = 20_000;

/**
 * Connects to a bucket of S3, or of a compatible server.
 *
 * @param warn Called if the server is down, which does not keep the rest of an app from starting.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: aws4fetch is not installed, or the server rejects the bucket or the keys.
 */
export async function openS3Store(
	options: S3Options,
	warn: (error: string) => void,
): Promise<ObjectStore> {
	const { AwsV4Signer } = await import('aws4fetch').catch((cause) => {
		const message = 'A bucket in S3 needs a package: run `npm install aws4fetch`.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	});
	const store = new S3Store(options, AwsV4Signer);
	try {
		await store.uploadsOf('flotilla-probe');
	} catch (cause) {
		if (isFlotillaError(cause) && Number(cause.details?.status) < 500) {
			const message = `${options.url} rejects the listing of its uploads with ${cause.details?.reason}. Check BUCKET_URL, BUCKET_REGION, the keys and their permissions.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
		}
		warn(stringOf(cause));
	}
	return store;
}

/** aws4fetch signs the requests. node:http sends them, because `fetch` would copy each part. */
class S3Store implements ObjectStore {
	readonly presign?: NonNullable<ObjectStore['presign']>;
	readonly #options: S3Options;
	readonly #Signer: Signer;
	readonly #cache = new Map<string, ArrayBuffer>();

	constructor(options: S3Options, Signer: Signer) {
		this.#options = options;
		this.#Signer = Signer;
		const { publicUrl } = options;
		if (publicUrl === undefined) return;
		this.presign = async (path, headers, expiresInMs) => {
			const query = Object.fromEntries(
				Object.entries(headers).map(([name, value]) => [`response-${name}`, value]),
			);
			query['X-Amz-Expires'] = `${Math.floor(expiresInMs / 1_000)}`;
			return (await this.#signed(publicUrl, { method: 'GET', path, query }, true)).url;
		};
	}

	/** The progress of a multipart upload is its id, followed by the tag of each part. */
	async write(
		path: string,
		{ bytes: body, offset, isLast, progress }: ObjectPart,
	): Promise<string> {
		if (offset === 0 && isLast) {
			await this.#send({ method: 'PUT', path, body });
			return '';
		}
		const [uploadId = '', ...tags]: string[] =
			offset === 0 ? [await this.#begin(path)] : JSON.parse(progress);
		const query = { partNumber: `${tags.length + 1}`, uploadId };
		tags.push((await this.#send({ method: 'PUT', path, query, body })).etag ?? '');
		if (!isLast) return JSON.stringify([uploadId, ...tags]);
		const parts = tags.map(
			(tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`,
		);
		const list = `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`;
		const completion = { method: 'POST', path, query: { uploadId }, body: list };
		const response = await this.#send(completion);
		// S3 sends the status before it knows the outcome.
		if (!textOf(response).includes('<CompleteMultipartUploadResult'))
			throw rejected(completion, response);
		return '';
	}

	async read(
		path: string,
		offset: number,
		length: number,
	): Promise<readonly Uint8Array[] | undefined> {
		const request = {
			method: 'GET',
			path,
			headers: { range: `bytes=${offset}-${offset + length - 1}` },
		};
		const response = await this.#send(request, 404);
		if (response.status === 404) return undefined;
		if (response.status !== 206 && offset > 0) throw rejected(request, response);
		return response.chunks;
	}

	/** The parts of an incomplete upload are no object yet, but they take space. */
	async remove(path: string): Promise<void> {
		for (const uploadId of await this.uploadsOf(path))
			await this.#send({ method: 'DELETE', path, query: { uploadId } }, 404);
		await this.#send({ method: 'DELETE', path }, 404);
	}

	/** Lists the incomplete uploads of an object. */
	async uploadsOf(path: string): Promise<readonly string[]> {
		const request = { method: 'GET', path: '', query: { uploads: '', prefix: path } };
		const response = await this.#send(request);
		if (!textOf(response).includes('<ListMultipartUploadsResult'))
			throw rejected(request, response);
		const uploads = textOf(response).split('<Upload>');
		return uploads
			.filter((one) => one.includes(`<Key>${path}</Key>`))
			.flatMap((one) => textIn(one, 'UploadId') ?? []);
	}

	async #begin(path: string): Promise<string> {
		const request = { method: 'POST', path, query: { uploads: '' } };
		const response = await this.#send(request);
		const id = textIn(textOf(response), 'UploadId');
		if (id === undefined) throw rejected(request, response);
		return id;
	}

	/** @param expected A status that is no failure. */
	async #send(request: S3Request, expected?: number): Promise<S3Response> {
		for (let attempts = 1; ; attempts++) {
			const { url, headers } = await this.#signed(this.#options.url, request, false);
			const response = await exchange(url, { ...request, headers }).catch((cause) => {
				if (attempts < ATTEMPTS) return undefined;
				throw new FlotillaError(
					'FLOTILLA_UNAVAILABLE',
					`S3 cannot be reached: ${stringOf(cause)}.`,
					{ cause },
				);
			});
			if (response !== undefined) {
				const { status } = response;
				if (status < 300 || status === expected) return response;
				if (attempts >= ATTEMPTS || (status < 500 && status !== 429))
					throw rejected(request, response);
			}
			await sleep(backoffMs(attempts, RETRY_FIRST_MS, RETRY_MAX_MS));
		}
	}

	async #signed(
		base: string,
		{ method, path, query, headers = {} }: S3Request,
		signQuery: boolean,
	) {
		const { accessKeyId, secretAccessKey, sessionToken, region } = this.#options;
		const signed = await new this.#Signer({
			url: `${base.replace(/\/+$/, '')}/${path}?${new URLSearchParams(query)}`,
			method,
			headers,
			accessKeyId,
			secretAccessKey,
			...(sessionToken && { sessionToken }),
			...(region && { region }),
			service: 's3',
			cache: this.#cache,
			signQuery,
		}).sign();
		// Some servers do not read `+` as a space.
		signed.url.search = signed.url.search.replaceAll('+', '%20');
		return { url: signed.url.href, headers: Object.fromEntries(signed.headers) };
	}
}

function exchange(url: string, { method, headers, body }: S3Request): Promise<S3Response> {
	return new Promise((resolve, reject) => {
		const send = url.startsWith('https:') ? httpsRequest : httpRequest;
		const request = send(url, { method, headers, timeout: SILENCE_MAX_MS }, (response) => {
			const chunks: Buffer[] = [];
			let bytes = 0;
			response.on('data', (chunk: Buffer) => {
				bytes += chunk.length;
				if (bytes > formatLimits.filePartBytes)
					request.destroy(new Error('its response is too large'));
				else chunks.push(chunk);
			});
			response.on('error', reject).on('end', () => {
				// After an early rejection the rest of the body must not be sent: its buffer is reused.
				if (!request.writableFinished) request.destroy();
				resolve({
					status: response.statusCode ?? 0,
					etag: response.headers.etag,
					chunks,
				});
			});
		});
		request.on('timeout', () => request.destroy(new Error('it does not respond')));
		request.on('error', reject).end(body);
	});
}

function textOf({ chunks }: S3Response): string {
	return Buffer.concat(chunks).toString();
}

function textIn(xml: string, element: string): string | undefined {
	return RegExp(`<${element}>([^<]+)</`).exec(xml)?.[1];
}

function rejected({ method, path }: S3Request, response: S3Response): FlotillaError {
	const { status } = response;
	const reason = `${status} ${textIn(textOf(response), 'Code') ?? 'and an unexpected body'}`;
	const message = `S3 has responded to ${method} /${path} with ${reason}.`;
	return new FlotillaError('FLOTILLA_UNAVAILABLE', message, { details: { status, reason } });
}
