import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import { type FrameKind, FrameReader, frameKind, parseBody, splitName, textOf } from './frame.ts';
import { FrameWriter } from './frame-writer.ts';

interface Frame {
	readonly kind: FrameKind;
	readonly exchange: number;
	readonly body: string;
}

const number = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const frame: fc.Arbitrary<Frame> = fc.record(
	{
		kind: fc.constantFrom(...Object.values(frameKind)),
		exchange: number,
		body: fc.oneof(fc.string({ unit: 'binary' }), fc.json()),
	},
	{ noNullPrototype: true },
);
/** The lengths of the chunks into which a stream splits bytes, repeated. */
const cuts = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 20 });

function written(frames: readonly Frame[]): Uint8Array {
	const writer = new FrameWriter();
	for (const { kind, exchange, body } of frames) writer.add(kind, exchange, body);
	return new Uint8Array(Buffer.concat(writer.take()));
}

function* pieces(bytes: Uint8Array, lengths: readonly number[]): Generator<Uint8Array> {
	for (let at = 0, turn = 0; at < bytes.length; turn++) {
		const length = lengths[turn % lengths.length] as number;
		// Copies the bytes, because a stream may reuse its buffer.
		yield bytes.slice(at, at + length);
		at += length;
	}
}

/** Returns the frames in the bytes, and the code of the error that ended the reading. */
function read(chunks: Iterable<Uint8Array>, maxBytes: number): readonly [Frame[], string?] {
	const frames: Frame[] = [];
	const reader = new FrameReader(maxBytes);
	try {
		for (const bytes of chunks) {
			reader.read(bytes, (kind, exchange, body) =>
				frames.push({ kind, exchange, body: textOf(body) }),
			);
			bytes.fill(0xff);
		}
	} catch (error) {
		if (!isFlotillaError(error)) throw error;
		return [frames, error.code];
	}
	return [frames];
}

test('a stream may split and join frames anywhere', async () => {
	await fc.assert(
		fc.property(fc.array(frame, { maxLength: 12 }), cuts, (frames, lengths) => {
			const [same, code] = read(pieces(written(frames), lengths), formatLimits.frameBytes);
			assert.equal(code, undefined);
			assert.deepEqual(same, frames);
		}),
		{ numRuns: 300 },
	);
});

test('any bytes are decoded to frames or rejected once', async () => {
	// Prefers short lengths, so that many streams get past the first frame.
	const head = fc.tuple(fc.integer({ min: 0, max: 300 }), fc.integer({ min: 0, max: 40 }));
	const begun = fc.tuple(head, number, fc.uint8Array({ maxLength: 30 })).map((parts) => {
		const [[length, kind], exchange, body] = parts;
		const bytes = Buffer.alloc(9 + body.length);
		bytes.writeUInt32BE(length, 0);
		bytes.writeUInt8(kind, 4);
		bytes.writeUInt32BE(exchange, 5);
		bytes.set(body, 9);
		return bytes;
	});
	const whole = frame.map((one) => Buffer.from(written([one])));
	const noise = fc.uint8Array({ maxLength: 60 }).map((bytes) => Buffer.from(bytes));
	const streams = fc.array(fc.oneof(whole, begun, noise), { maxLength: 8 });
	await fc.assert(
		fc.property(streams, cuts, (parts, lengths) => {
			const bytes = new Uint8Array(Buffer.concat(parts));
			const [cut, cutCode] = read(pieces(bytes, lengths), 256);
			const [joined, joinedCode] = read([bytes], 256);
			assert.deepEqual([cut, cutCode], [joined, joinedCode], 'how it is cut makes no difference');
			assert.ok(cutCode === undefined || cutCode === 'FLOTILLA_FRAME_MALFORMED', String(cutCode));
		}),
		{ numRuns: 500 },
	);
});

test('a length out of range is rejected by its four bytes alone', () => {
	for (const [length, maxBytes] of [
		[0, 256],
		[4, 256],
		[257, 256],
		[0x80000000, formatLimits.frameBytes],
		[0xffffffff, formatLimits.frameBytes],
	] as const) {
		const bytes = new Uint8Array(4);
		new DataView(bytes.buffer).setUint32(0, length);
		assert.equal(read([bytes], maxBytes)[1], 'FLOTILLA_FRAME_MALFORMED', `${length}`);
		const one = [...bytes].map((byte) => Uint8Array.of(byte));
		assert.equal(read(one, maxBytes)[1], 'FLOTILLA_FRAME_MALFORMED', `${length}, byte by byte`);
	}
});

test('a frame that is announced costs no memory until it comes', () => {
	const announced = new Uint8Array(64);
	new DataView(announced.buffer).setUint32(0, formatLimits.frameBytes);
	announced[4] = frameKind.request;
	const before = process.memoryUsage().arrayBuffers;
	const readers = Array.from({ length: 1_000 }, () => {
		const reader = new FrameReader(formatLimits.frameBytes);
		reader.read(announced, () => assert.fail('it is not whole'));
		return reader;
	});
	const grownBytes = process.memoryUsage().arrayBuffers - before;
	assert.ok(grownBytes < readers.length * 8_192, `${grownBytes} bytes for 64,000`);
});

test('a body that is not UTF-8 is rejected', () => {
	const bytes = written([{ kind: frameKind.reply, exchange: 1, body: 'ab' }]);
	for (const wrong of [[0xff, 0x61], [0xc3], [0xed, 0xa0], [0xc0, 0x80]]) {
		const broken = bytes.slice();
		broken.set(wrong, 9);
		assert.equal(read([broken], 256)[1], 'FLOTILLA_FRAME_MALFORMED', `${wrong}`);
	}
});

test('a frame that would be too long is not written, and those before it are', () => {
	const writer = new FrameWriter();
	writer.add(frameKind.reply, 1, 'first');
	// The second body fits in characters, but not in bytes.
	for (const body of [
		'x'.repeat(formatLimits.frameBytes + 1),
		'ä'.repeat(formatLimits.frameBytes / 2),
	]) {
		assert.throws(
			() => writer.add(frameKind.reply, 2, body),
			(error) => isFlotillaError(error, 'FLOTILLA_BODY_TOO_LARGE'),
		);
	}
	writer.add(frameKind.reply, 3, 'last');
	const [frames] = read(writer.take(), formatLimits.frameBytes);
	assert.deepEqual(
		frames.map(({ exchange, body }) => `${exchange} ${body}`),
		['1 first', '3 last'],
	);
});

test('the longest frame that may be written may be read', () => {
	const body = 'x'.repeat(formatLimits.frameBytes - 5);
	const bytes = written([{ kind: frameKind.reply, exchange: 7, body }]);
	const [[only]] = read([bytes], formatLimits.frameBytes);
	assert.equal(only?.body.length, body.length);
});

test('bytes travel as they are, behind the name of their handler', async () => {
	await fc.assert(
		fc.property(fc.uint8Array(), fc.stringMatching(/^[a-z.]{1,20}$/), (bytes, name) => {
			const writer = new FrameWriter();
			writer.add(frameKind.message, 0, bytes, name);
			new FrameReader(formatLimits.frameBytes).read(
				Buffer.concat(writer.take()),
				(_kind, _exchange, body) => {
					const [handler, rest] = splitName(body);
					assert.equal(handler, name);
					assert.deepEqual([...rest], [...bytes]);
				},
			);
		}),
	);
});

test('a body that is nested too deeply is rejected before it is parsed', () => {
	const nested = (depth: number): Uint8Array =>
		new TextEncoder().encode(`${'['.repeat(depth)}"]]{{"${']'.repeat(depth)}`);
	assert.ok(Array.isArray(parseBody(nested(formatLimits.frameDepth))));
	for (const depth of [formatLimits.frameDepth + 1, 1_000_000]) {
		assert.throws(() => parseBody(nested(depth)), /FLOTILLA_FRAME_MALFORMED.*nested deeper than/);
	}
	const text = `"${'[{'.repeat(formatLimits.frameDepth)}\\"[["`;
	assert.equal(parseBody(new TextEncoder().encode(text)), JSON.parse(text));
});

test('brackets in a string do not count, wherever its quotation marks and backslashes are', () => {
	const brackets = '['.repeat(formatLimits.frameDepth + 1);
	const tooDeep = `${brackets}${']'.repeat(formatLimits.frameDepth + 1)}`;
	for (const special of ['"', '\\', '\\"', '"\\', 'é']) {
		for (let length = 0; length < 140; length++) {
			const text = JSON.stringify(`${'x'.repeat(length)}${special}${brackets}${special}`);
			const encode = (json: string): Uint8Array => new TextEncoder().encode(json);
			assert.equal(parseBody(encode(text)), JSON.parse(text));
			assert.throws(() => parseBody(encode(`[${text},${tooDeep}]`)), /nested deeper than/);
		}
	}
});

test('the depth of any JSON is counted as its parser counts it', async () => {
	const depthOf = (value: unknown): number =>
		typeof value === 'object' && value !== null
			? 1 + Math.max(0, ...Object.values(value).map(depthOf))
			: 0;
	const stringUnit = fc.constantFrom(...'"\\[]{}é😀');
	await fc.assert(
		fc.property(fc.jsonValue({ stringUnit }), (value) => {
			const parse = (depth: number) => () => {
				const around = depth - depthOf(value);
				parseBody(Buffer.from('['.repeat(around) + JSON.stringify(value) + ']'.repeat(around)));
			};
			assert.doesNotThrow(parse(formatLimits.frameDepth));
			assert.throws(parse(formatLimits.frameDepth + 1), /nested deeper than/);
		}),
	);
});

test('frames that were taken stay as they are while further ones are written', () => {
	const writer = new FrameWriter();
	const bodies = Array.from({ length: 200 }, (_, index) => `${index}`.repeat((index * 37) % 900));
	const taken = bodies.flatMap((body, index) => {
		writer.add(frameKind.reply, index + 1, body);
		return writer.take();
	});
	const [frames] = read(taken, formatLimits.frameBytes);
	assert.deepEqual(
		frames.map(({ body }) => body),
		bodies,
	);
	assert.equal(writer.sizeBytes, 0);
});

test('batches of any size leave in chunks of whole frames, and without a byte of older memory', async () => {
	const sizes = fc.array(fc.oneof(fc.nat(100), fc.nat(70_000)), { maxLength: 12 });
	await fc.assert(
		fc.property(fc.array(sizes, { maxLength: 4 }), (batches) => {
			const writer = new FrameWriter();
			for (const batch of batches) {
				const bodies = batch.map((size, index) => `${index % 10}`.repeat(size));
				for (const body of bodies) writer.add(frameKind.reply, 1, body);
				const { sizeBytes } = writer;
				const chunks = writer.take();
				assert.equal(Buffer.concat(chunks).length, sizeBytes);
				const frames = chunks.flatMap((chunk) => read([chunk], formatLimits.frameBytes)[0]);
				assert.deepEqual(
					frames.map(({ body }) => body),
					bodies,
				);
			}
		}),
		{ numRuns: 50 },
	);
});

test('a batch of up to 64 KiB leaves in one chunk, whatever the size of the batch before', async () => {
	const sizes = fc.array(fc.nat(2_000), { minLength: 1, maxLength: 32 });
	await fc.assert(
		fc.property(fc.array(sizes, { maxLength: 4 }), (batches) => {
			const writer = new FrameWriter();
			for (const batch of batches) {
				for (const size of batch) writer.add(frameKind.reply, 1, 'x'.repeat(size));
				assert.equal(writer.take().length, 1);
			}
		}),
		{ numRuns: 50, seed: 1 },
	);
});
