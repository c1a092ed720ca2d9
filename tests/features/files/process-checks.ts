// These checks need real processes, to kill them and to measure their memory.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { TestContext } from 'node:test';
import { httpClient } from 'flotilla/client';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { Documents } from './app.ts';
import { type ProcessOptions, startProcess } from './testing-office.ts';

const MEGABYTE = Buffer.alloc(1_000_000, 'x');
const HEAD = '--b\r\ncontent-disposition: form-data; name="content"; filename="a"\r\n\r\n';
const authorization = 'Bearer acme';

function beginUpload(url: string, id: string) {
	const headers = {
		authorization,
		'idempotency-key': id,
		'content-type': 'multipart/form-data; boundary=b',
	};
	return request(`${url}/v1/documents/${id}`, { method: 'PUT', headers });
}

async function upload(url: string, id: string, megabytes: number): Promise<IncomingMessage> {
	const sending = beginUpload(url, id);
	const parts = [HEAD, ...Array(megabytes).fill(MEGABYTE), '\r\n--b--'];
	const [[response]] = await Promise.all([once(sending, 'response'), pipeline(parts, sending)]);
	assert.equal(response.resume().statusCode, 200);
	return response;
}

async function downloadedBytes(url: string, id: string): Promise<number> {
	const [response] = await once(
		request(`${url}/v1/documents/${id}`, { headers: { authorization } }).end(),
		'response',
	);
	let bytes = 0;
	for await (const chunk of response) bytes += chunk.length;
	return bytes;
}

/** @param count Counts the objects of the store, complete or not. */
export async function checkKill(
	options: ProcessOptions,
	count: () => Promise<number>,
): Promise<void> {
	{
		await using killed = await startProcess(options);
		await upload(killed.url, 'committed', 1);
		beginUpload(killed.url, 'cut')
			.on('error', () => {})
			.write(HEAD + MEGABYTE.toString().repeat(6));
		await eventually(async () => assert.equal(await count(), 2));
	}
	await using restarted = await startProcess({ ...options, aheadMs: 3_700_000 });
	await eventually(async () => assert.equal(await count(), 1));
	const retries = [
		await upload(restarted.url, 'committed', 1),
		await upload(restarted.url, 'cut', 6),
	];
	assert.deepEqual(
		retries.map(({ headers }) => headers['idempotency-replayed']),
		['true', undefined],
	);
	await restarted[Symbol.asyncDispose]();
	// The replayed request has left an upload that no transaction has kept.
	await using later = await startProcess({ ...options, aheadMs: 2 * 86_400_000 });
	await eventually(async () => assert.equal(await count(), 2));
	const client = httpClient(Documents, { baseUrl: later.url, token: () => 'acme' });
	for (const [id, bytes] of [
		['committed', 1e6],
		['cut', 6e6],
	] as const)
		assert.deepEqual(
			[await client.saves({ id }), await downloadedBytes(later.url, id)],
			[{ count: 1 }, bytes],
		);
}

/** Sends a file through a gateway to a service in another process, and back. */
export async function checkMemory(t: TestContext, options: ProcessOptions): Promise<void> {
	const megabytes = 1_000;
	await using service = await startProcess({ ...options, role: 'service' });
	const dataDir = `${options.dataDir}-gateway`;
	await using gateway = await startProcess({ dataDir, role: 'gateway', service: service.address });
	await upload(gateway.url, 'small', 1);
	const before = [await gateway.usage(), await service.usage()];
	await upload(gateway.url, 'large', megabytes);
	assert.equal(await downloadedBytes(gateway.url, 'large'), megabytes * 1e6);
	const grown = [await gateway.usage(), await service.usage()].map(({ peakBytes }, at) =>
		Math.round((peakBytes - (before[at]?.rssBytes ?? 0)) / 1e6),
	);
	t.diagnostic(
		`${megabytes} MB add ${grown[0]} MB to the gateway and ${grown[1]} MB to the service`,
	);
	assert.ok(Math.max(...grown) < 100, `${grown} MB`);
}
