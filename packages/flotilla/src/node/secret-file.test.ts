import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepingLastValid, secretReader } from './secret-file.ts';
import { testAuthority } from './testing-certificates.ts';
import { SecretVolume } from './testing-secret-volume.ts';

for (const [kind, old, next] of [
	['line', 'the-old-token-0123456789', 'the-new-token-0123456789,the-old-token-0123456789\n'],
	['certificate', testAuthority().authority.trim(), testAuthority().authority.trim()],
] as const) {
	test(`a ${kind} that is written byte by byte counts only when it is whole`, () => {
		using volume = new SecretVolume({ secret: old });
		const read = keepingLastValid(secretReader('it', volume.setting('secret')), () => {});
		for (let length = 0; length < next.length; length++) {
			volume.write('secret', next.slice(0, length));
			assert.equal(read(), old);
		}
		volume.write('secret', next);
		assert.equal(read(), next.trim());
	});
}

test('a swapped link needs no line break, and a missing file is reported once', () => {
	using volume = new SecretVolume({ secret: 'first' });
	const warnings: Error[] = [];
	const read = keepingLastValid(secretReader('it', volume.setting('secret')), (one) =>
		warnings.push(one),
	);
	volume.swap({ secret: 'second' });
	assert.equal(read(), 'second');
	volume.swap({});
	assert.deepEqual([read(), read(), warnings.length], ['second', 'second', 1]);
});
