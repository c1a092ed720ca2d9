import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { AwsClient } from 'aws4fetch';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { outcomeOf } from './testing-office.ts';

const { FLOTILLA_MINIO: minio = '', FLOTILLA_POSTGRES_URL } = process.env;
const keys = { accessKeyId: 'flotilla', secretAccessKey: 'the-secret-of-this-test' };

export const withoutServers =
	!(minio && FLOTILLA_POSTGRES_URL) && 'needs the engines minio and postgres';

/** Starts an S3 server on a directory. `newBucket` returns the settings of a bucket. */
export async function startMinio(opened: AsyncDisposableStack, directory: string) {
	const [port] = await freePorts(1);
	const data = join(directory, 'minio');
	const server = spawn(
		minio,
		[
			'server',
			data,
			'--quiet',
			'--address',
			`127.0.0.1:${port}`,
			'--certs-dir',
			join(directory, 'certs'),
		],
		{
			env: {
				MINIO_ROOT_USER: keys.accessKeyId,
				MINIO_ROOT_PASSWORD: keys.secretAccessKey,
				MINIO_BROWSER: 'off',
				MINIO_UPDATE: 'off',
				HOME: directory,
			},
			stdio: 'ignore',
		},
	);
	const exited = once(server, 'exit');
	const stop = async () => {
		server.kill('SIGKILL');
		await exited;
	};
	opened.defer(stop);
	const s3 = new AwsClient({ ...keys, service: 's3', retries: 0 });
	const newBucket = async (name: string) => {
		const url = `http://127.0.0.1:${port}/${name}`;
		await eventually(async () =>
			assert.equal(await outcomeOf(s3.fetch(url, { method: 'PUT' })), '200'),
		);
		return { url, ...keys };
	};
	return { s3, data, stop, newBucket };
}
