// `npm run pictures`: runs the shop twice, breaks it, and saves the pictures of the console for the documents.
// It takes four minutes. The pictures look best with the font Inter installed.

import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { openBrowser } from '../browser/testing-browser.ts';
import { busyShop } from './testing-busy-shop.ts';
import { check } from './testing-check.ts';
import { found } from './testing-troubled-app.ts';

const EVERY_MS = 150;
const target = join(import.meta.dirname, '../../../docs/pictures');

await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-pictures-'));
{
	await using _ = await busyShop(data.path, EVERY_MS);
	await setTimeout(40_000);
}
await using shop = await busyShop(data.path, EVERY_MS);
const { api } = shop;
await setTimeout(30_000);
await api.beginFault({ process: 'payments-1', kind: 'cut', forSeconds: 25, confirm: true });
const failing = new Set<string>();
const saga = await found(
	() => api.work({}),
	({ sagas }) => {
		for (const { id, attempts } of sagas) if (attempts > 1) failing.add(id);
		return sagas.find(({ id, reason }) => failing.has(id) && reason === 'notConfirmed');
	},
);
await setTimeout(40_000);
const order = await found(
	() => api.traces({ operation: 'POST /v1/orders', failed: false, toMs: Date.now() - 5_000 }),
	({ rows }) => rows.find(({ services }) => services.includes('payments')),
);
const failed = await found(
	() => api.saga({ id: saga.id }),
	(result) => result.saga ?? undefined,
);
await api.beginFault({ process: 'products-1', kind: 'delay', forSeconds: 300, confirm: true });
await setTimeout(25_000);

await using browser = await openBrowser();
// One tab, so that each service keeps its colour.
await using tab = await browser.open(`${shop.url}/#/audit`);
const { page } = tab;
for (const [name, address, colorScheme, height, lastText] of [
	['trace', `traces?id=${order.traceId}`, 'dark', 1_100, 'Most time went'],
	['map', 'map', 'light', 860, 'See a trace'],
	['faults', 'faults', 'dark', 900, 'See a trace'],
	['cause', `traces?id=${failed.traceId}`, 'light', 940, 'The failure began'],
	['saga', `work?id=${saga.id}`, 'light', 740, 'A red tick'],
	['runs', 'runs', 'light', 740, 'worse'],
] as const) {
	await page.emulateMedia({ colorScheme });
	await page.setViewportSize({ width: 1_440, height });
	await page.goto(`${shop.url}/#/${address}`);
	await page.getByText(lastText).first().waitFor();
	await check(tab, name);
	await page.screenshot({ path: join(target, `console-${name}.png`) });
}
