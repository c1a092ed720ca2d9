import { currentContext, currentTenant } from '../../context/current.ts';
import type { Principal } from '../../context/principal.ts';
import { fileProblems } from '../../contract/check-files.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import type { Contract } from '../../contract/contract.ts';
import { safeFileName, servedType } from '../../contract/file-names.ts';
import {
	chosenFiles,
	type Download,
	downloadOf,
	type StoredFile,
	type TextFile,
} from '../../contract/file-values.ts';
import { throwInvalidContract } from '../../contract/invalid-contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import type { Peers } from '../../transport/discovery/peers.ts';
import type { Invoker } from '../client.ts';
import {
	type FileServer,
	type Grant,
	isStoredFile,
	placeOfFile,
	signedUrlPrefix,
} from './file-server.ts';
import { fileTransferLimits } from './limits.ts';
import { fileStream, type ReadFile, readFile } from './read-file.ts';
import { RemoteFileServers } from './remote-file-server.ts';
import { fileTooLarge, type SentFile, sendFile } from './send-file.ts';

export interface FileTransfersParts {
	/** All that can be called here. */
	readonly contracts: readonly Contract[];
	/** The names of the app's services, each with whether it has a bucket. */
	readonly hasBucket: ReadonlyMap<string, boolean>;
	/** The buckets in this process. */
	readonly local: readonly FileServer[];
	readonly peers: Peers;
	readonly host: Host;
}

type Destination = Pick<SentFile, 'tenant' | 'rules' | 'signal' | 'ticket'>;

/**
 * Moves the bytes of files between the callers in this process and the buckets of services, wherever those run. A call itself
 * carries only a `StoredFile`, so it is validated, retried and recorded like any other.
 */
export class FileTransfers {
	readonly #parts: FileTransfersParts;
	readonly #remote: RemoteFileServers;

	/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`, `FLOTILLA_SERVICE_INVALID` */
	constructor(parts: FileTransfersParts) {
		this.#parts = parts;
		this.#remote = new RemoteFileServers(parts.peers, parts.host.clock);
		for (const operation of parts.contracts.flatMap((one) => [...one.operations.values()])) {
			const { address, service, files } = operation;
			for (const problem of fileProblems(operation))
				throwInvalidContract(`${address} is invalid: ${problem}.`);
			if (files === undefined || parts.hasBucket.get(service) !== false) continue;
			const message = `${address} has a file, but '${service}' has no bucket: add \`import { bucket } from 'flotilla/bucket'\`, and \`uses: [bucket]\` to the options of the service.`;
			throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
		}
	}

	/** See `sendFile`. */
	send(service: string, sent: SentFile): Promise<StoredFile> {
		return sendFile(this.#serverOf(service), this.#parts.host.crypto, sent);
	}

	/** See `readFile`. */
	read(read: ReadFile): AsyncGenerator<Uint8Array> {
		const server = this.#serverOf(placeOfFile(read.file).service);
		// The transport copies a frame several times, so large ones cost more memory than they save time.
		const bytesMax = this.#parts.local.includes(server) ? Infinity : fileTransferLimits.readBytes;
		const { nextReadBytes: next } = read;
		return readFile(server, {
			...read,
			nextReadBytes: next && ((rest) => next(Math.min(rest, bytesMax))),
		});
	}

	/** Deletes uploads that no call has got. If that fails, they expire. */
	async discard(files: readonly StoredFile[], tenant = ''): Promise<void> {
		for (const { service, id } of files.map(placeOfFile))
			await this.#serverOf(service)
				.discard({ tenant, id })
				.catch(() => {});
	}

	/**
	 * Verifies a signed URL.
	 *
	 * @throws {FlotillaError} `FLOTILLA_SIGNED_URL_INVALID`, `FLOTILLA_FILE_GONE`, `FLOTILLA_UNAVAILABLE`
	 */
	async grantOf<Method extends Grant['method']>(
		method: Method,
		url: string,
	): Promise<Grant & { readonly method: Method; readonly service: string }> {
		const [, service = '', token = ''] =
			RegExp(`${signedUrlPrefix}/([^/]+)/([^/?]+)`).exec(url) ?? [];
		const { contracts, hasBucket } = this.#parts;
		const mayHaveBucket =
			hasBucket.get(service) !== false && contracts.some(({ name }) => name === service);
		const grant = mayHaveBucket ? await this.#serverOf(service).grantOf({ token }) : undefined;
		if (grant?.method === method) return { ...grant, service } as never;
		throw new FlotillaError('FLOTILLA_SIGNED_URL_INVALID', `The URL is not signed for ${method}.`);
	}

	/** Gets the file of a signed URL, as a browser would. */
	async download(url: string): Promise<Download> {
		return this.#downloadOf(await this.grantOf('GET', url));
	}

	/** Sends a file to a signed URL, as a browser would. */
	async upload(url: string, file: Blob | TextFile): Promise<void> {
		const { service, tenant, ticket, name, ...rules } = await this.grantOf('PUT', url);
		const content = 'stream' in file ? file : file.text;
		await this.send(service, { content, name, type: file.type, tenant, ticket, rules });
	}

	/**
	 * Makes the calls of a typed client send and receive files.
	 *
	 * @param principal That of the client. Default: that of the calling code.
	 */
	around(invoker: Invoker, principal?: Principal): Invoker {
		const withFiles: Invoker['invoke'] = async (operation, given, options) => {
			const tenant = principal === undefined ? currentTenant() : principal.tenant;
			const input = await this.#withStoredFiles(operation, given, {
				tenant,
				signal: options?.signal,
			});
			const result = await invoker.invoke(operation, input, options);
			if (operation.files?.download === undefined) return result;
			return this.#downloadOf({ file: result as StoredFile, tenant });
		};
		return {
			// The pipeline rejects a call within a transaction, for whose end an upload might wait.
			invoke: (operation, input, options) =>
				operation.files === undefined || currentContext()?.inTransaction
					? invoker.invoke(operation, input, options)
					: withFiles(operation, input, options),
			stream: (operation, input, options) => invoker.stream(operation, input, options),
		};
	}

	async #withStoredFiles(
		{ service, files }: Operation,
		given: unknown,
		to: Omit<Destination, 'rules'>,
	): Promise<unknown> {
		if (!files?.fields.size || typeof given !== 'object' || given === null) return given;
		const input: Record<string, unknown> = { ...given };
		for (const [field, rules] of files.fields) {
			const value = input[field];
			if (value === undefined) continue;
			const stored: unknown[] = [];
			for (const one of chosenFiles(value))
				stored.push(await this.#stored(service, one, { ...to, rules }));
			input[field] = Array.isArray(value) ? stored : stored[0];
		}
		return input;
	}

	/** A value that is no file stays as it is, and the schema rejects it. */
	async #stored(service: string, value: unknown, to: Destination): Promise<unknown> {
		const {
			name = '',
			type,
			text,
			size = 0,
			stream,
		} = (value ?? {}) as Partial<
			Record<'text' | 'stream', unknown> & Pick<File, 'name' | 'type' | 'size'>
		>;
		if (isStoredFile(value)) {
			if (placeOfFile(value).service === service) return value;
			return this.send(service, {
				...to,
				name,
				type,
				content: this.read({ file: value, tenant: to.tenant }),
			});
		}
		if (typeof text === 'string') return this.send(service, { ...to, name, type, content: text });
		if (typeof stream !== 'function') return value;
		if (size > to.rules.maxBytes) throw fileTooLarge(safeFileName(name), to.rules);
		return this.send(service, { ...to, name, type, content: value as Blob });
	}

	#downloadOf({ file, tenant }: ReadFile): Download {
		const { name, type, sizeBytes } = file;
		const server = this.#serverOf(placeOfFile(file).service);
		const described = { name: safeFileName(name), type: servedType(type), sizeBytes };
		return downloadOf(described, () => fileStream(server, { file, tenant }));
	}

	#serverOf(service: string): FileServer {
		return this.#parts.local.find((one) => one.service === service) ?? this.#remote.of(service);
	}
}
