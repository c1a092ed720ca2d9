import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type ErrorCode, errorTable } from '../errors/error-table.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { decodeError, encodeError } from './error-body.ts';

const json = fc.json().map((text) => JSON.parse(text) as unknown);
const bytesOf = (text: string) => new TextEncoder().encode(text);

const received = (error: FlotillaError) => decodeError(bytesOf(encodeError(error)));

test('an error of the platform does not change on its way through several instances', async () => {
	const code = fc.constantFrom(...(Object.keys(errorTable) as ErrorCode[]));
	const effect = fc.constantFrom('none', 'unknown', 'done');
	const details = fc.dictionary(fc.string(), json, { noNullPrototype: true });
	await fc.assert(
		fc.property(code, fc.string(), effect, details, (...[made, message, effect, details]) => {
			const error = new FlotillaError(made, message, { effect, details });
			const again = received(received(error));
			assert.equal(again.code, error.code);
			assert.equal(again.message, error.message);
			assert.equal(again.effect, error.effect);
			assert.equal(JSON.stringify(again.details), JSON.stringify(error.details));
		}),
	);
});

test('an error of a newer version keeps its code, its message and its effect', () => {
	const body = { code: 'FLOTILLA_LATER', message: 'What it means.', effect: 'done', details: 1 };
	const error = decodeError(bytesOf(JSON.stringify(body)));
	assert.equal(error.effect, 'done');
	assert.match(error.message, /FLOTILLA_LATER: What it means\./);
	for (const name of ['__proto__', 'constructor', 'toString']) {
		const { code } = decodeError(bytesOf(JSON.stringify({ ...body, code: name })));
		assert.equal(code, 'FLOTILLA_HANDLER_FAILED', name);
	}
});

test('a code has the same spelling on the wire', () => {
	const encoded = encodeError(new FlotillaError('FLOTILLA_PROJECTION_BEHIND', 'It lags.'));
	assert.equal(JSON.parse(encoded).code, 'FLOTILLA_PROJECTION_BEHIND');
});
