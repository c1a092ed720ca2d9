import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { newPlace } from '../../upgrades/released/frozen-data.ts';
import { checkOffice } from './checks.ts';
import { checkKill, checkMemory } from './process-checks.ts';
import { withoutServers as skip, startMinio } from './testing-minio.ts';
import { openOffice, outcomeOf } from './testing-office.ts';

const { FLOTILLA_FULL } = process.env;

test('a bucket in S3, with PostgreSQL', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const { directory } = await newPlace(opened, 'sqlite');
	const newDatabase = async () => (await newPlace(opened, 'postgres')).url ?? '';
	const { s3, data, stop, newBucket } = await startMinio(opened, directory);
	const bucket = await newBucket('files');

	await t.test('two instances behind a gateway', async (t) => {
		await using office = await openOffice({
			instances: 2,
			databases: postgres({ url: await newDatabase(), layout: 'schema' }),
			settings: { bucket },
		});
		await checkOffice(t, office);
	});

	await t.test('kill -9 leaves neither an object nor an incomplete upload', async () => {
		const options = {
			dataDir: join(directory, 'killed'),
			database: await newDatabase(),
			bucket: await newBucket('killed'),
		};
		const count = async () => {
			const listed = await (await s3.fetch(options.bucket.url)).text();
			// MinIO lists incomplete uploads only by their whole key, so count its files.
			const incomplete = globSync('*/*/xl.meta', { cwd: join(data, '.minio.sys/multipart') });
			return listed.split('<Key>').length - 1 + incomplete.length;
		};
		await checkKill(options, count);
	});

	await t.test('a large file takes constant memory', { skip: !FLOTILLA_FULL }, (t) =>
		checkMemory(t, { dataDir: join(directory, 'large'), bucket }),
	);

	await t.test(
		'a start rejects wrong keys, a missing bucket, and a directory for each instance',
		async () => {
			const wrong = (changed: object) =>
				openOffice({ settings: { bucket: { ...bucket, ...changed } } });
			await assert.rejects(wrong({ secretAccessKey: 'wrong' }), /403 SignatureDoesNotMatch/);
			await assert.rejects(wrong({ url: `${bucket.url}-missing` }), /404 NoSuchBucket/);
			await assert.rejects(
				openOffice({ databases: postgres({ url: await newDatabase(), layout: 'schema' }) }),
				/Set BUCKET_URL/,
			);
		},
	);

	await t.test(
		'with `publicUrl` S3 serves a download URL, and an outage of S3 has no effect',
		async () => {
			await using office = await openOffice({
				settings: { bucket: { ...bucket, publicUrl: bucket.url } },
			});
			const content = { name: 'a+b ü.html', type: 'text/html', text: '<script>' };
			await office.inner('acme').save({ id: 'a', content });
			const { url } = await office.inner('acme').link({ id: 'a' });
			assert.ok(url.startsWith(bucket.url));
			const response = await fetch(url);
			assert.deepEqual(
				[
					await response.text(),
					response.headers.get('content-type'),
					response.headers.get('content-disposition'),
				],
				[
					'<script>',
					'application/octet-stream',
					`attachment; filename="a+b _.html"; filename*=UTF-8''a%2Bb%20%C3%BC.html`,
				],
			);
			await stop();
			assert.equal(await outcomeOf(office.fetch('/v1/documents/a')), '503 FLOTILLA_UNAVAILABLE');
			await assert.rejects(office.inner('acme').save({ id: 'b', content }), {
				code: 'FLOTILLA_UNAVAILABLE',
				effect: 'none',
			});
		},
	);
});
