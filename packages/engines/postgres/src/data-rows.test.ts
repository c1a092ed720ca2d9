import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import * as fc from 'fast-check';
import pg from 'pg';
import { speedUpRows } from './data-rows.ts';

function int32(value: number): Buffer {
	const bytes = Buffer.alloc(4);
	bytes.writeInt32BE(value);
	return bytes;
}

function dataRow(fields: readonly (string | null)[]): Buffer {
	const parts = fields.flatMap((field) =>
		field === null ? [int32(-1)] : [int32(Buffer.byteLength(field)), Buffer.from(field)],
	);
	const body = Buffer.concat([int32(fields.length).subarray(2), ...parts]);
	return Buffer.concat([Buffer.from('D'), int32(body.length + 4), body]);
}

/** Returns the rows that a connection of `pg` emits for these bytes, as it gets them from a socket. */
function received(bytes: Buffer, chunkBytes: number): unknown[] {
	const socket = Object.assign(new PassThrough(), { setNoDelay() {}, connect() {} });
	const client = new pg.Client({ stream: () => socket });
	speedUpRows(client);
	const rows: unknown[] = [];
	client.connection.on('dataRow', ({ fields }) => rows.push(fields));
	(client.connection as never as { connect(port: number): void }).connect(5432);
	for (let at = 0; at < bytes.length; at += chunkBytes)
		socket.emit('data', Buffer.from(bytes.subarray(at, at + chunkBytes)));
	return rows;
}

test('every field arrives as it was sent, however the bytes are divided', async () => {
	const field = fc.oneof(
		fc.constant(null),
		fc.string(),
		fc.string({ unit: 'binary' }),
		fc.nat(100).map((length) => 'x'.repeat(length)),
	);
	const property = fc.property(
		fc.array(fc.array(field)),
		fc.integer({ min: 1, max: 5_000 }),
		(rows, chunkBytes) =>
			assert.deepEqual(received(Buffer.concat(rows.map(dataRow)), chunkBytes), rows),
	);
	await fc.assert(property, { seed: 1 });
});

test('short fields of ASCII take no call into Node', (t) => {
	const bytes = dataRow(Array.from({ length: 20 }, String));
	const calls = t.mock.method(Buffer.prototype, 'toString');
	received(bytes, bytes.length);
	calls.mock.restore();
	assert.equal(calls.mock.callCount(), 0);
});
