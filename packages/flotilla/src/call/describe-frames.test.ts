import assert from 'node:assert/strict';
import { test } from 'node:test';
import { frameKind } from '../transport/frame.ts';
import { FrameWriter } from '../transport/frame-writer.ts';
import { describeFrames } from './describe-frames.ts';
import { rawCall } from './testing-request.ts';

function bytesOf(write: (writer: FrameWriter) => void): Uint8Array {
	const writer = new FrameWriter();
	write(writer);
	return Buffer.concat(writer.take());
}

const request = rawCall({ to: 'orders@1/place', input: { sku: 'tea' } });

test('a description has the kind of each frame and the number of its exchange', () => {
	const bytes = bytesOf((writer) => {
		writer.add(frameKind.request, 3, request, 'call');
		writer.add(frameKind.reply, 3, '{"id":"o1"}');
		writer.add(frameKind.rejection, 4, '{"code":"outOfStock","data":{"sku":"tea"}}');
		writer.add(frameKind.ping, 0, '');
		writer.add(frameKind.message, 0, Uint8Array.of(0x61, 0x62), 'raft');
		writer.add(frameKind.reply, 5, Uint8Array.of(0xff, 0, 7));
		writer.add(frameKind.reply, 6, '7');
	});
	assert.equal(
		describeFrames(bytes),
		'call #3 orders@1/place {"sku":"tea"}, reply #3 {"id":"o1"}, rejection #4 outOfStock {"sku":"tea"}, ' +
			'ping, raft ab, reply #5 3 bytes, reply #6 7',
	);
});

test('complete frames are described even if the next one is cut, and the middle of a frame is not', () => {
	const bytes = bytesOf((writer) => {
		writer.add(frameKind.reply, 1, '7');
		writer.add(frameKind.request, 2, request, 'call');
	});
	assert.equal(describeFrames(bytes.subarray(0, bytes.length - 5)), 'reply #1 7');
	assert.equal(describeFrames(bytes.subarray(4)), undefined);
});
