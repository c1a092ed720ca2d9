import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract } from 'flotilla';
import { inboundConnector } from 'flotilla/connectors';
import type { BrokerClient, BrokerMessage } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { flotilla, inDirectory } from '../sim/testing-command.ts';

const Carrier = contract('carrier', {
	version: 1,
	events: { scanned: { data: z.object({ parcel: z.string() }), key: 'parcel' } },
});

test('an inbound connector waits at its limit of failed messages, until an operator retries or discards some', async () => {
	const most = 1_000;
	const messages = Array.from({ length: most + 1 }, (_, index) => ({
		cursor: `${index + 1}`,
		topic: 'scans',
		headers: {},
		body: new TextEncoder().encode(`p${index + 1}`),
	}));
	const [waiting, taken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const client: Omit<BrokerClient, 'publish'> = {
		async *follow(_, { after }) {
			if (after === undefined) yield messages.slice(0, most);
			else waiting.resolve();
			if (after !== `${most + 1}`) yield messages.slice(most);
			taken.resolve();
		},
		close: async () => {},
	};
	let isValid = (_: string) => false;
	const decode = ({ body }: BrokerMessage) => {
		const parcel = new TextDecoder().decode(body);
		return { type: 'scan', data: isValid(parcel) ? { parcel } : {} };
	};
	await inDirectory({}, async (directory) => {
		const work = (...args: readonly string[]) => flotilla(directory, 'work', ...args);
		const carrier = inboundConnector(Carrier, {
			topic: 'scans',
			types: { scan: 'scanned' },
			decode,
		});
		await using _ = await run(app('parcels', [carrier]), {
			dataDir: join(directory, '.flotilla/parcels'),
			broker: { open: () => client as BrokerClient },
			logLevel: 'error',
		});
		await waiting.promise;
		const { stdout } = await work('--kind', 'connector');
		assert.match(
			stdout,
			/^KIND +ID +SERVICE +NAME +STATE +ATTEMPTS +LAST ERROR\nconnector +1 +carrier +scans +failed +1 +Error: It is no carrier@1\/scanned: \/parcel/,
		);
		assert.equal(stdout.match(/^connector/gm)?.length, most);
		const again = await work('retry', '1');
		assert.match(again.stderr, /The message 1 has failed again: Error: It is no carrier/);
		assert.notEqual(again.code, 0);
		assert.match((await work('discard', '1')).stdout, /^payload +{"headers":{},"body":"p1"}$/m);
		await taken.promise;

		assert.match((await work('retry', '--all')).stderr, /--all requires --kind/);
		isValid = (parcel) => parcel.endsWith('0');
		const all = await work(
			'retry',
			'--all',
			'--kind',
			'connector',
			'--yes',
			'--per-second',
			'10000',
		);
		assert.match(all.stdout, /^Retried 100 of 1,000 messages, 900 still failed/);
		assert.equal(all.code, 1);
		assert.match((await work('show', '10')).stderr, /There is no failed work with the id '10'/);
	});
});
