import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract } from 'flotilla';
import { inboundConnector } from 'flotilla/connectors';
import type { BrokerClient, BrokerMessage } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { flotilla, inFolder } from '../sim/testing-command.ts';

const Carrier = contract('carrier', {
	version: 1,
	events: { scanned: { data: z.object({ parcel: z.string() }), key: 'parcel' } },
});

test('an inbound connector waits at its limit of rejected messages, until an operator retries or drops some', async () => {
	const most = 1_000;
	const messages = Array.from({ length: most + 1 }, (_, index) => ({
		cursor: `${index + 1}`,
		topic: 'scans',
		headers: {},
		body: new TextEncoder().encode(`p${index + 1}`),
	}));
	const [refused, taken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const client: Omit<BrokerClient, 'publish'> = {
		async *follow(_, { after }) {
			if (after === undefined) yield messages.slice(0, most);
			else refused.resolve();
			if (after !== `${most + 1}`) yield messages.slice(most);
			taken.resolve();
		},
		close: async () => {},
	};
	let mended = '';
	const decode = ({ body }: BrokerMessage) => {
		const parcel = new TextDecoder().decode(body);
		return { type: 'scan', data: parcel === mended ? { parcel } : {} };
	};
	await inFolder({}, async (folder) => {
		const connectors = (...args: readonly string[]) => flotilla(folder, 'connectors', ...args);
		const carrier = inboundConnector(Carrier, {
			topic: 'scans',
			types: { scan: 'scanned' },
			decode,
		});
		await using _ = await run(app('parcels', [carrier]), {
			dataDir: join(folder, '.flotilla/parcels'),
			broker: { open: () => client as BrokerClient },
			logLevel: 'error',
		});
		await refused.promise;
		const { stdout } = await connectors('rejected');
		assert.match(
			stdout,
			/^CONNECTOR +CURSOR +ERROR\ncarrier +1 +Error: It is no carrier@1\/scanned: \/parcel/,
		);
		assert.equal(stdout.match(/^carrier/gm)?.length, most);
		assert.match((await connectors('retry', 'carrier', '1')).stdout, /^1 +rejected$/m);
		mended = 'p2';
		assert.match((await connectors('retry', 'carrier', '2')).stdout, /^2 +emitted$/m);
		await taken.promise;
		assert.equal(
			(await connectors('drop', 'carrier', 'all')).stdout.match(/dropped/g)?.length,
			most,
		);
		assert.match(
			(await connectors('drop', 'carrier', '1')).stderr,
			/carrier has no such message here/,
		);
	});
});
