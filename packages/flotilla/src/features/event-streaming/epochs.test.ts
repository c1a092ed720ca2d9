import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { eventLimits } from '../events/limits.ts';
import { TestedNotes } from './testing-notes.ts';

interface Shown {
	readonly text: string;
	readonly token: string;
}

/** The events after a token, or all, up to the one with the text `last`. */
async function readUntil(notes: TestedNotes, last: string, token?: string): Promise<Shown[]> {
	const shown: Shown[] = [];
	for await (const event of notes.environment.events({ from: token ? { token } : 'start' })) {
		shown.push({ text: event.data.text, token: event.token });
		if (event.data.text === last) break;
	}
	return shown;
}

const expired = { code: 'FLOTILLA_POSITION_EXPIRED' };

for (let seed = 1; seed <= (process.env.FLOTILLA_FULL ? 100 : 4); seed++) {
	test(`among restarts and restores, a token resumes exactly if its event is in the log (seed ${seed})`, async () => {
		let state = seed * 7_919;
		const below = (bound: number): number => {
			state = (state * 48_271) % 2_147_483_647;
			return state % bound;
		};
		await using notes = new TestedNotes();
		await notes.start();
		let log: readonly string[] = [];
		const copies: { readonly log: readonly string[]; putBack(): Promise<void> }[] = [];
		const tokens = new Map<string, string>();
		for (let round = 0; round < 8; round++) {
			const copy = copies[below(copies.length + 1)];
			if (copy === undefined || below(3) === 0) copies.push({ log, putBack: await notes.copy() });
			else await copy.putBack().then(() => (log = copy.log));
			await notes.start();
			if (below(4) === 0) continue;
			const texts = Array.from({ length: 1 + below(3) }, (_, index) => `${round}.${index}`);
			await notes.write(texts);
			log = [...log, ...texts];
			const last = texts.at(-1) as string;
			for (const [text, token] of tokens) {
				const reading = readUntil(notes, last, token).then((all) => all.map((one) => one.text));
				if (!log.includes(text)) await assert.rejects(reading, expired, text);
				else assert.deepEqual(await reading, log.slice(log.indexOf(text) + 1));
			}
			for (const { text, token } of await readUntil(notes, last)) {
				assert.equal(token, tokens.get(text) ?? token, 'an event keeps its token');
				tokens.set(text, token);
			}
		}
	});
}

test('a token without an epoch resumes only among the events from before the upgrade', async () => {
	await using notes = new TestedNotes();
	await notes.start();
	await notes.write([...'ab']);
	await notes.call(({ tx }) => tx(async (t) => void (await t.run`delete from flotilla_epochs`)));
	await notes.start();
	await notes.write([...'cd']);
	const [b, c] = await readUntil(notes, 'd', 'notes:1');
	assert.deepEqual([b?.token, c?.text], ['notes:2', 'c']);
	assert.equal((await readUntil(notes, 'd', 'notes:2')).length, 2);
	// Its event was in a part that the restore before the upgrade has lost.
	await assert.rejects(readUntil(notes, 'd', 'notes:3'), expired);
});

test('starts without events add no epoch, and retention deletes those of deleted events', async () => {
	await using notes = new TestedNotes();
	const epochs = () =>
		notes.call(({ read }) => read((t) => t.all(z.object({}))`select nonce from flotilla_epochs`));
	for (const text of 'abc') {
		await notes.start();
		await notes.start({ eventRetentionMs: 1_000 });
		await notes.write([text]);
	}
	const [, b] = await readUntil(notes, 'c');
	assert.equal((await epochs()).length, 3);
	notes.clock.advance(eventLimits.sweepIntervalMs);
	await notes.until(0, async () => (await epochs()).length === 2);
	assert.equal((await readUntil(notes, 'c', b?.token)).length, 1);
});
