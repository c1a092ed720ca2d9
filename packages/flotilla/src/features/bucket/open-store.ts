import * as z from 'zod';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ObjectStore } from '../../host/object-store.ts';
import type { FeatureParts } from '../../service/feature.ts';

const isPlain = (url: string): boolean => !/[?#]|^\w+:\/\/[^/]*@/.test(url);
const address = (protocol: RegExp) =>
	z
		.url({ protocol })
		.refine(isPlain, 'The URL must have no credentials, query or fragment')
		.optional();

/** The variables `BUCKET_URL`, `BUCKET_REGION` and so on. */
export const BucketSettings: z.ZodType<
	Readonly<
		Partial<
			Record<
				'url' | 'publicUrl' | 'region' | 'accessKeyId' | 'secretAccessKey' | 'sessionToken',
				string | undefined
			>
		>
	>
> = z.object({
	url: address(/^(?:https?|file)$/),
	publicUrl: address(/^https?$/),
	region: z.string().optional(),
	accessKeyId: z.string().optional(),
	secretAccessKey: z.string().optional(),
	sessionToken: z.string().optional(),
});

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export async function openStore(parts: FeatureParts): Promise<ObjectStore> {
	const {
		host: { objects },
		directory,
		appDirectory = directory,
		units,
		telemetry,
	} = parts;
	if (objects === undefined) reject('This host cannot keep the files of a bucket.');
	if ('fixed' in objects) return objects.fixed;
	const settings = parts.settings as z.infer<typeof BucketSettings>;
	const { url, accessKeyId, secretAccessKey } = settings;
	if (url !== undefined && /^http/i.test(url)) {
		if (!accessKeyId || !secretAccessKey)
			reject('S3 needs BUCKET_ACCESS_KEY_ID and BUCKET_SECRET_ACCESS_KEY.');
		return objects.openS3({ ...settings, url, accessKeyId, secretAccessKey }, (error) =>
			telemetry.log('warn', 'a bucket is unavailable', { error }),
		);
	}
	const stray = Object.keys(settings).find((name) => name !== 'url');
	if (stray !== undefined)
		reject(`The setting '${stray}' of the bucket is for S3, but BUCKET_URL names no S3 bucket.`);
	if (url !== undefined) return objects.openDirectory(url);
	const [shared] = units.entries().find(([, { database }]) => database.kind !== 'embedded') ?? [];
	if (shared !== undefined) {
		reject(
			`The instances of '${shared}' share a database, so they must share its bucket too. Set BUCKET_URL to an S3 bucket, or to a directory that all of them see, such as file:///srv/files.`,
		);
	}
	return objects.openDirectory(`${appDirectory}/bucket`);
}

function reject(message: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
