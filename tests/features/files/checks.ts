// These checks hold for every store, and wherever the service runs.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import { type Office, outcomeOf } from './testing-office.ts';

const PART_BYTES = 5_242_880;
const note = (text: string, name = 'note.txt', type = 'text/plain') =>
	new File([text], name, { type });
const failed = { code: 'FLOTILLA_HANDLER_FAILED' };
const notFound = { code: 'notFound' };

export async function checkOffice(t: TestContext, office: Office): Promise<void> {
	const [acme, globex] = [office.inner('acme'), office.inner('globex')];
	const outer = office.outer('acme');
	const textOf = async (id: string, client = acme) => (await client.content({ id })).text();

	await t.test('a file of several parts comes back whole, and in ranges', async () => {
		const bytes = randomBytes(2 * PART_BYTES + 7);
		const saved = await outer.save({ id: 'large', content: new File([bytes], 'Größe 1.bin') });
		assert.deepEqual(saved, { name: 'Größe 1.bin', sizeBytes: bytes.length });
		const whole = await outer.content({ id: 'large' });
		assert.deepEqual({ ...whole }, { ...saved, type: 'application/octet-stream' });
		assert.ok(bytes.equals(await (await whole.blob()).bytes()));
		const range = `${PART_BYTES - 2}-${PART_BYTES + 2}`;
		const part = await office.fetch('/v1/documents/large', {
			headers: { range: `bytes=${range}` },
		});
		assert.equal(part.status, 206);
		assert.equal(part.headers.get('content-range'), `bytes ${range}/${bytes.length}`);
		assert.ok(bytes.subarray(PART_BYTES - 2, PART_BYTES + 3).equals(await part.bytes()));
	});

	await t.test('both clients send and receive a file, also an empty one', async () => {
		for (const text of ['', 'text']) {
			await acme.save({ id: 'a', content: note(text) });
			assert.equal(await (await outer.content({ id: 'a' })).text(), text);
			await outer.save({ id: 'b', content: { name: 'b', type: 'text/plain', text } });
			await acme.copy({ id: 'b', to: 'c' });
			assert.equal(await textOf('c'), text);
		}
	});

	await t.test('an input in which no file is chosen sends none, through both clients', async () => {
		const unchosen = new File([], '', { type: 'application/octet-stream' });
		for (const client of [acme, outer]) {
			const without = await client.post({ title: 'a', images: [] });
			assert.deepEqual(
				await client.post({ title: 'a', images: [unchosen], cover: unchosen }),
				without,
			);
			await assert.rejects(client.save({ id: 'a', content: unchosen }), {
				code: 'FLOTILLA_INPUT_INVALID',
			});
		}
	});

	await t.test('each tenant has its own file under a key', async () => {
		await acme.save({ id: 'shared', content: note('of acme') });
		await assert.rejects(globex.content({ id: 'shared' }), notFound);
		await globex.save({ id: 'shared', content: note('of globex') });
		assert.equal(await textOf('shared', globex), 'of globex');
		await globex.remove({ id: 'shared' });
		assert.equal(await textOf('shared'), 'of acme');
	});

	await t.test(
		'another tenant can neither keep nor read an upload whose place it knows',
		async () => {
			const sent = {
				content: 'secret',
				name: 'a.png',
				type: 'image/png',
				tenant: 'acme',
				rules: { maxBytes: 10 },
			};
			const content = (await office.fleet.files?.send('documents', sent)) ?? assert.fail();
			await assert.rejects(globex.save({ id: 'taken', content }), failed);
			await assert.rejects(globex.post({ title: '', images: [content] }), failed);
			await acme.save({ id: 'taken', content });
			await assert.rejects(acme.save({ id: 'twice', content }), failed);
		},
	);

	await t.test(
		'a transaction that does not commit neither replaces nor deletes a file',
		async () => {
			await acme.save({ id: 'kept', content: note('first') });
			await assert.rejects(outer.save({ id: 'kept', content: note('second'), isDraft: true }), {
				code: 'draft',
			});
			await assert.rejects(acme.remove({ id: 'kept', isDraft: true }), { code: 'draft' });
			assert.equal(await textOf('kept'), 'first');
			await acme.remove({ id: 'kept' });
			await assert.rejects(outer.content({ id: 'kept' }), notFound);
		},
	);

	await t.test('a repeated key has one effect, and is rejected with other bytes', async () => {
		const save = (text: string) =>
			outer.save({ id: 'once', content: note(text) }, { idempotencyKey: 'key' });
		const [first, ...others] = [
			...(await Promise.all([save('same'), save('same')])),
			await save('same'),
		];
		assert.deepEqual(others, [first, first]);
		await assert.rejects(save('else'), { code: 'FLOTILLA_IDEMPOTENCY_KEY_REUSED' });
		assert.deepEqual(await acme.saves({ id: 'once' }), { count: 1 });
		assert.equal(await textOf('once'), 'same');
	});

	await t.test('a download URL needs no token, and ends with its file', async () => {
		await acme.save({ id: 'linked', content: note('linked') });
		const url = new URL((await acme.link({ id: 'linked' })).url, office.url).href;
		assert.equal(await (await fetch(url, { headers: { range: 'bytes=-3' } })).text(), 'ked');
		const changed = url.slice(0, -9) + (url.at(-9) === 'A' ? 'B' : 'A') + url.slice(-8);
		const invalid = '403 FLOTILLA_SIGNED_URL_INVALID';
		assert.equal(await outcomeOf(fetch(changed)), invalid);
		assert.equal(await outcomeOf(fetch(`${office.url}/_files/documents/a`)), invalid);
		assert.equal(await outcomeOf(fetch(url.replace('/documents/', '/others/'))), invalid);
		assert.equal(await outcomeOf(fetch(url, { method: 'PUT', body: 'x' })), invalid);
		await acme.remove({ id: 'linked' });
		assert.equal(await outcomeOf(fetch(url)), '410 FLOTILLA_FILE_GONE');
	});

	await t.test('an upload URL takes one file within its rules, for its tenant', async () => {
		const { url, id } = await acme.invite();
		const put = (text: string, type = 'image/png') =>
			outcomeOf(fetch(office.url + url, { method: 'PUT', body: note(text, '', type) }));
		assert.equal(await put('x'.repeat(11)), '413 FLOTILLA_BODY_TOO_LARGE');
		assert.equal(await put('x', 'text/html'), '415 FLOTILLA_CONTENT_TYPE_UNSUPPORTED');
		await assert.rejects(acme.accept({ id }), notFound);
		assert.deepEqual([await put('first'), await put('x'.repeat(10))], ['204', '204']);
		await assert.rejects(globex.accept({ id }), notFound);
		await acme.accept({ id });
		assert.equal(await put('late'), '403 FLOTILLA_SIGNED_URL_INVALID');
		assert.equal(await textOf('scan'), 'x'.repeat(10));
	});
}
