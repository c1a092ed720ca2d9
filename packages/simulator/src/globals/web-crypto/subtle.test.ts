import assert from 'node:assert/strict';
import type { webcrypto } from 'node:crypto';
import { after, test } from 'node:test';
import { driveWork, virtually } from '../../drive/testing-drive.ts';
import { installGlobals } from '../install.ts';

after(installGlobals());

type Key = webcrypto.CryptoKey;
type Pair = webcrypto.CryptoKeyPair;
type Algorithm = webcrypto.Algorithm & Readonly<Record<string, unknown>>;

const { subtle } = crypto;
const data = Buffer.from('a message');
const hex = (bytes: ArrayBuffer): string => Buffer.from(bytes).toString('hex');
const rsa = { modulusLength: 1_025, publicExponent: Uint8Array.of(1, 0, 1), hash: 'SHA-256' };

/** Returns the result of seed 1, after checking that it repeats and that another seed has another. */
async function seeded<T extends { readonly output: ArrayBuffer }>(work: () => Promise<T>) {
	const [first, again] = [await virtually(work), await virtually(work)];
	assert.equal(hex(again.output), hex(first.output));
	assert.notEqual(hex((await virtually(work, { seed: 2 })).output), hex(first.output));
	return first;
}

const signing: readonly (readonly [algorithm: Algorithm, isRandom: boolean])[] = [
	[{ name: 'HMAC', hash: 'SHA-512' }, false],
	[{ name: 'Ed25519' }, false],
	[{ name: 'Ed448' }, false],
	[{ name: 'RSASSA-PKCS1-v1_5', ...rsa }, false],
	[{ name: 'RSA-PSS', ...rsa, saltLength: 32 }, true],
	[{ name: 'RSA-PSS', ...rsa, modulusLength: 1_024, hash: 'SHA3-256', saltLength: 20 }, true],
	[{ name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-512' }, true],
	[{ name: 'ECDSA', namedCurve: 'P-384', hash: { name: 'sha-384' } }, true],
	[{ name: 'ECDSA', namedCurve: 'P-521', hash: 'SHA-256' }, true],
];

for (const [algorithm, isRandom] of signing) {
	const variant = algorithm.namedCurve ?? algorithm.modulusLength ?? '';
	test(`keys and signatures of ${algorithm.name} ${variant} follow the seed, and Node verifies them`, async () => {
		const { output, second, publicKey, verdicts } = await seeded(async () => {
			const made = await subtle.generateKey(algorithm, false, ['sign', 'verify']);
			const { privateKey, publicKey } = pairOf(made);
			assert.equal(privateKey.extractable, false);
			const output = await subtle.sign(algorithm, privateKey, data);
			const verdicts = [
				await subtle.verify(algorithm, publicKey, output, data),
				await subtle.verify(algorithm, publicKey, output, data.subarray(1)),
			];
			return {
				output,
				second: await subtle.sign(algorithm, privateKey, data),
				publicKey,
				verdicts,
			};
		});
		assert.deepEqual(verdicts, [true, false]);
		assert.equal(await subtle.verify(algorithm, publicKey, output, data), true);
		assert.equal(hex(second) !== hex(output), isRandom);
	});
}

function pairOf(made: Key | Pair): Pair {
	return 'privateKey' in made ? made : { privateKey: made, publicKey: made };
}

const encrypting: readonly Algorithm[] = [
	{ name: 'AES-GCM', length: 256, iv: new Uint8Array(12) },
	{ name: 'AES-CBC', length: 128, iv: new Uint8Array(16) },
	{ name: 'RSA-OAEP', ...rsa, label: Buffer.from('a label') },
];

for (const algorithm of encrypting) {
	test(`${algorithm.name} encrypts and wraps by the seed, and Node reverses both`, async () => {
		const content = await subtle.importKey('raw', new Uint8Array(16), 'AES-KW', true, ['wrapKey']);
		const { output, wrapped, privateKey } = await seeded(async () => {
			const usages = ['encrypt', 'decrypt', 'wrapKey', 'unwrapKey'] as const;
			const { privateKey, publicKey } = pairOf(await subtle.generateKey(algorithm, true, usages));
			const output = await subtle.encrypt(algorithm, publicKey, data);
			assert.deepEqual(Buffer.from(await subtle.decrypt(algorithm, privateKey, output)), data);
			return {
				output,
				wrapped: await subtle.wrapKey('raw', content, publicKey, algorithm),
				privateKey,
			};
		});
		assert.deepEqual(Buffer.from(await subtle.decrypt(algorithm, privateKey, output)), data);
		assert.equal(hex(await subtle.decrypt(algorithm, privateKey, wrapped)), '00'.repeat(16));
	});
}

for (const algorithm of [
	{ name: 'X25519' },
	{ name: 'X448' },
	{ name: 'ECDH', namedCurve: 'P-256' },
]) {
	test(`two seeded keys of ${algorithm.name} agree on a secret`, async () => {
		await seeded(async () => {
			const generate = async () =>
				pairOf(await subtle.generateKey(algorithm, true, ['deriveBits']));
			const [one, other] = [await generate(), await generate()];
			const derive = (own: Pair, peer: Pair) =>
				subtle.deriveBits({ ...algorithm, public: peer.publicKey }, own.privateKey, 128);
			const output = await derive(one, other);
			assert.equal(hex(await derive(other, one)), hex(output));
			return { output };
		});
	});
}

test('digests, derived keys and exports are those of Node', async () => {
	const work = async () => {
		const results: unknown[] = [hex(await subtle.digest('SHA-256', data))];
		for (const name of ['PBKDF2', 'HKDF']) {
			const base = await subtle.importKey('raw', data, name, false, ['deriveKey']);
			const how = { name, hash: 'SHA-256', salt: data, info: data, iterations: 10 };
			const key = await subtle.deriveKey(how, base, { name: 'AES-GCM', length: 128 }, true, [
				'encrypt',
			]);
			results.push(key instanceof CryptoKey, key.algorithm, await subtle.exportKey('jwk', key));
		}
		return results;
	};
	assert.deepEqual(await virtually(work), await work());
});

test('errors are those of Node', async () => {
	const key = await subtle.importKey('raw', new Uint8Array(16), 'AES-GCM', false, ['decrypt']);
	const work = async () => {
		const settled = await Promise.allSettled([
			subtle.digest('MD5', data),
			subtle.digest('SHA-256', 'text' as never),
			subtle.exportKey('raw', key),
			subtle.decrypt({ name: 'AES-GCM', iv: data }, key, new Uint8Array(32)),
			subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['encrypt']),
		]);
		return settled.map((one) => {
			assert.equal(one.status, 'rejected');
			const { constructor: kind, name, message, code } = one.reason;
			return [kind.name, name, message, code];
		});
	};
	assert.deepEqual(await virtually(work), await work());
});

test('an operation ends in a later turn of its process, as in Node', async () => {
	const { value } = await driveWork(async () => {
		const order: string[] = [];
		setImmediate(() => order.push('other work'));
		await subtle.digest('SHA-1', data);
		return [...order, 'digest'];
	});
	assert.deepEqual(value, ['other work', 'digest']);
});
