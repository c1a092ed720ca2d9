import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { formatLimits } from '../../host/format-limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { type LogWriter, logOf } from '../events/runner/log-writer.ts';
import { aggregate } from './aggregate.ts';
import { eventHash } from './hash-chain.ts';
import { modelOf } from './model.ts';
import { importTarget, openBank, type RunningBank } from './testing-bank.ts';
import { exportEvents, importEvent } from './transfer.ts';

const Card = aggregate('card', {
	state: z.string(),
	initial: '',
	events: {
		signed: {
			data: z.object({ owner: z.string(), name: z.string().optional() }),
			personal: { of: 'owner', fields: ['name'] },
		},
	},
	evolve: { signed: (names, { name = '?' }) => names + name },
});

const sign = ({ tx }: RunningBank, name: string) =>
	tx((t) => Card.change(t, 'c', () => [{ signed: { owner: 'o', name } }]));
const names = async ({ read }: RunningBank) => (await read((t) => Card.at(t, 'c'))).state;
const exported = ({ read }: RunningBank, hasKeys = true) =>
	read((t) => exportEvents(logOf(t).access, 0, hasKeys));
const importing = ({ tx }: RunningBank, events: readonly object[]) =>
	tx(async (t) => {
		for (const event of events)
			await importEvent(logOf(t) as LogWriter, importTarget(modelOf(Card)), JSON.stringify(event));
	});

test('an import rejects an event that would stay unusable forever, even with a matching hash', async () => {
	await using opened = new AsyncDisposableStack();
	const [source, target] = [await openBank(opened, Card), await openBank(opened, Card)];
	await sign(source, 'Ada');
	const [event] = await exported(source);
	assert.ok(event);
	const deep = '['.repeat(formatLimits.frameDepth) + ']'.repeat(formatLimits.frameDepth);
	for (const change of [
		{ secret: 'k'.repeat(43) },
		{ personal: '' },
		{ context: '' },
		{ context: 'null' },
		{ context: '{"traceparent":1}' },
		{ data: '{' },
		{ context: event.context.replace('{', `{"more":${deep},`) },
		{ event: 'shop@1/signed' },
		{ event: 'signed' },
		{ id: '' },
		{ stream: 'card/' },
		{ emittedAtMs: 9e15 },
		{ orderingKey: 'k'.repeat(256) },
	]) {
		const hash: string = eventHash(nodeHost().crypto, '', { ...event, ...change });
		await assert.rejects(
			importing(target, [{ ...event, ...change, hash }]),
			{ code: 'FLOTILLA_INPUT_INVALID' },
			JSON.stringify(change),
		);
	}
	await importing(target, [event]);
	assert.equal(await names(target), 'Ada');
	const earlier = { ...event, version: 2, emittedAtMs: event.emittedAtMs - 1 };
	const hash = eventHash(nodeHost().crypto, event.hash, earlier);
	await assert.rejects(importing(target, [{ ...earlier, hash }]), /is older than version 1/);
	await source.tx((t) => t.emit.forgotten({ owner: 'o' }));
	await assert.rejects(importing(target, await exported(source)), /Erase that person here first/);
});

test('a log that was imported without keys can be exported with the keys that it has made since', async () => {
	await using opened = new AsyncDisposableStack();
	const [first, second, third] = [
		await openBank(opened, Card),
		await openBank(opened, Card),
		await openBank(opened, Card),
	];
	await sign(first, 'Ada');
	await importing(second, await exported(first, false));
	await sign(second, 'Bea');
	await importing(third, await exported(second));
	assert.equal(await names(third), '?Bea');
});
