/**
 * The files of a service, in a directory or in S3: `service(contract, { uses: [bucket] }, …)`.
 *
 * @module
 */

export type { FileContent } from './call/files/send-file.ts';
export type {
	Bucket,
	BucketTransaction,
	DownloadUrlOptions,
	UploadUrlOptions,
} from './features/bucket/bucket.ts';
export { bucket } from './features/bucket/feature.ts';
