import { placeOfFile, signedUrlPrefix } from '../../call/files/file-server.ts';
import { fileStream } from '../../call/files/read-file.ts';
import { sendFile } from '../../call/files/send-file.ts';
import { currentContext, currentTenant } from '../../context/current.ts';
import { hex } from '../../context/hex.ts';
import {
	checkFileRules,
	fileHeaders,
	safeFileName,
	safeFileType,
} from '../../contract/file-names.ts';
import type { Writer } from '../../database/session/session.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../../errors/unknown-options.ts';
import { callingContext } from '../../work/calling-context.ts';
import type { Bucket, BucketTransaction } from './bucket.ts';
import { deleteFile, dueIn, keepFile, keptFile, type Owner, uploadedFile } from './file-rows.ts';
import { bucketLimits } from './limits.ts';
import type { ServiceBucket, ServiceBucketParts } from './service-bucket.ts';
import type { Claims } from './url-tokens.ts';

const DEFAULT_EXPIRY_MS = 900_000;

/** Implements `bucket` of the environment. */
export function bucketMember(objects: ServiceBucket, parts: ServiceBucketParts): Bucket {
	const { service, unit, host, store } = parts;
	const signed = async (claims: Claims, expiresInMs: number): Promise<string> =>
		`${signedUrlPrefix}/${service}/${await objects.apart(() => objects.tokens.sign(claims, expiresInMs))}`;
	return {
		async get(key) {
			const owner = ownerOutsideTransaction(service, 'get');
			return unit.read(callingContext(service, 'bucket'), (t) => keptFile(t, owner, key));
		},
		async uploaded(id) {
			const owner = ownerOutsideTransaction(service, 'uploaded');
			return unit.read(callingContext(service, 'bucket'), (t) => uploadedFile(t, owner, id));
		},
		open(file, range) {
			const { tenant } = ownerOutsideTransaction(service, 'open');
			const { offset, length } = range ?? { offset: 0, length: file.sizeBytes };
			if (
				![offset, length].every((one) => Number.isInteger(one) && one >= 0) ||
				offset + length > file.sizeBytes
			)
				throw new TypeError(
					`The file has ${file.sizeBytes} bytes, so it has no ${length} at the offset ${offset}.`,
				);
			return fileStream(objects, { file, tenant, range });
		},
		async upload(content, { name, type }) {
			const { tenant } = ownerOutsideTransaction(service, 'upload');
			const signal = currentContext()?.cancellation.signal;
			return sendFile(objects, host.crypto, {
				content,
				name,
				type,
				tenant,
				signal,
				rules: { maxBytes: 50e9 },
			});
		},
		async downloadUrl(file, options = {}) {
			rejectUnknownOptions('downloadUrl()', options, { expiresInMs: true, inline: true });
			const { tenant } = ownerOutsideTransaction(service, 'downloadUrl');
			const expiresInMs = checkedExpiry(options.expiresInMs);
			const inline = options.inline === true;
			const { id } = placeOfFile(file);
			const path = objects.pathOf({ tenant, id });
			const described = { name: safeFileName(file.name), type: safeFileType(file.type) };
			return (
				store().presign?.(path, fileHeaders(described, inline), expiresInMs) ??
				signed({ method: 'GET', tenant, id, inline, ...described }, expiresInMs)
			);
		},
		async uploadUrl(options) {
			rejectUnknownOptions('uploadUrl()', options, {
				name: true,
				maxBytes: true,
				types: true,
				expiresInMs: true,
			});
			checkFileRules(options);
			const { tenant } = ownerOutsideTransaction(service, 'uploadUrl');
			const { name, maxBytes, types, expiresInMs } = options;
			const ticket = hex(host.crypto.randomBytes(16));
			const claims = {
				method: 'PUT',
				tenant,
				ticket,
				name: safeFileName(name),
				maxBytes,
				types,
			} as const;
			return { url: await signed(claims, checkedExpiry(expiresInMs)), id: ticket };
		},
	};
}

/** Implements `t.bucket`. */
export function transactionMember(
	{ service, host }: ServiceBucketParts,
	t: Writer,
): BucketTransaction {
	const owner = (): Owner => ({ service, tenant: currentTenant() ?? '' });
	const remove = (key: string) =>
		deleteFile(t, owner(), key, dueIn(host, bucketLimits.deletedFileMs));
	return {
		get: (key) => keptFile(t, owner(), key),
		put: (key, file) => keepFile(t, owner(), { key, file }, () => remove(key)),
		delete: remove,
	};
}

/** A transaction may run again, and must not wait for a store or for another transaction. */
function ownerOutsideTransaction(service: string, method: string): Owner {
	if (!currentContext()?.inTransaction) return { service, tenant: currentTenant() ?? '' };
	const message = `'${service}' used bucket.${method} inside of \`tx\` or \`read\`. Use it before or after them; \`tx\` has t.bucket.`;
	throw new FlotillaError('FLOTILLA_TX_NESTED', message);
}

function checkedExpiry(expiresInMs = DEFAULT_EXPIRY_MS): number {
	if (expiresInMs >= 1_000 && expiresInMs <= bucketLimits.signedUrlMs) return expiresInMs;
	throw new TypeError(
		`expiresInMs is ${expiresInMs}, but must be 1000 to ${bucketLimits.signedUrlMs}.`,
	);
}
