// Runs the bank with its ledger in Python, and sends the same notes after each start.

import { postgres } from '@flotilla/postgres';
import { run } from 'flotilla/run';
import { bank, Till } from './testing-bank.ts';

const { url, dataDir, count, keys, python } = JSON.parse(process.argv[2] as string);
const command = [python, '-B', `${import.meta.dirname}/ledger.py`] as const;
const fleet = await run(bank({ command, outbox: { schema: 'ledger' } }), {
	dataDir,
	databases: postgres({ url, layout: 'schema' }),
	logLevel: 'error',
});
process.once('disconnect', () => process.exit(1));
await fleet.ready();
await Promise.all(
	Array.from({ length: keys }, async (_, key) => {
		for (let n = key; n < count; n += keys)
			await fleet.client(Till).note({ key: `${key}`, n }, { idempotencyKey: `${n}` });
	}),
);
