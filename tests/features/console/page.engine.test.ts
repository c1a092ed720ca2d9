import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Locator, Page } from 'playwright-core';
import { colourSchemes, noBrowser, openBrowser, viewports } from '../browser/testing-browser.ts';
import { busyShop } from './testing-busy-shop.ts';
import { check } from './testing-check.ts';
import { scrollThrough, sendLargeTrace } from './testing-large-trace.ts';
import { found, troubledApp } from './testing-troubled-app.ts';

const skip = noBrowser;
const MARKUP = '<img src=x onerror=alert(1)>';

async function visit(page: Page, name: string): Promise<void> {
	await page.getByRole('navigation').getByRole('link', { name }).click();
	await page.getByRole('heading', { name, level: 1 }).waitFor();
}

/** Presses a button, and the one of the same name in the question that follows. */
async function confirm(within: Locator, name: string): Promise<void> {
	const dialog = within.page().getByRole('dialog');
	await within.getByRole('button', { name }).click();
	await dialog.getByRole('button', { name }).click();
	await dialog.waitFor({ state: 'detached' });
}

test('the shop under load, with a broken service', { skip }, async (t) => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-console-'));
	await using shop = await busyShop(data.path, 400);
	await using browser = await openBrowser();
	const { api, url } = shop;
	const begin = (process: string, kind: 'delay' | 'freeze' | 'kill', forSeconds: number) =>
		api.beginFault({ process, kind, forSeconds, confirm: true });
	const calm = () =>
		found(
			() => api.faults({}),
			({ rows }) => rows.every(({ fault }) => !fault),
		);

	await t.test('Break it cuts a process off, and every chart shows it', async () => {
		await using tab = await browser.open(`${url}/#/faults?seconds=300`);
		const row = tab.page.getByRole('row', { name: 'payments-1' });
		await confirm(row, 'Cut');
		await found(
			() => api.map({}),
			({ edges }) => edges.some(({ to, failed }) => to === 'payments' && failed > 0),
		);
		await check(tab, 'faults');
		await confirm(row, 'End now');
		await visit(tab.page, 'Metrics');
		await tab.page.getByRole('img', { name: 'with the fault cut payments-1' }).nth(9).waitFor();
	});

	for (const size of ['desktop', 'phone'] as const) {
		for (const colourScheme of colourSchemes) {
			await t.test(
				`three clicks lead from the map to the cause: ${size}, ${colourScheme}`,
				async () => {
					await using tab = await browser.open(url, { viewport: viewports[size], colourScheme });
					const { page } = tab;
					const look = `${size}-${colourScheme}`;
					await check(tab, `map-${look}`);
					await page.getByRole('link', { name: 'orders to payments, call' }).click();
					const trace = page.getByRole('link', { name: 'POST /v1/orders' }).first();
					await trace.waitFor();
					await check(tab, `traces-${look}`);
					await trace.click();
					await page.getByText(/The failure began in payments@\d\/charge/).waitFor();
					await page
						.getByRole('treeitem', { name: /payments@\d\/charge failed/ })
						.first()
						.click();
					await page
						.getByRole('region', { name: 'Span' })
						.getByText(/^FLOTILLA_\w+: .*payments/)
						.first()
						.waitFor();
					await check(tab, `trace-${look}`);
					if (look !== 'phone-dark') return;
					for (const name of ['Metrics', 'Work', 'Alerts']) {
						await visit(page, name);
						await check(tab, `${name}-${look}`);
					}
				},
			);
		}
	}

	await t.test(
		'delay, freeze and kill take effect and end, at the latest with the fleet',
		async () => {
			const { timeMs: fromMs } = await begin('wallets-1', 'delay', 300);
			await assert.rejects(begin('wallets-1', 'kill', 1), { code: 'rejected' });
			await found(
				() => api.traces({ service: 'wallets', minMs: 490, fromMs }),
				({ rows }) => rows[0],
			);
			await api.endFault({ process: 'wallets-1', confirm: true });
			await begin('users-1', 'freeze', 1);
			await calm();
			await begin('wallets-1', 'kill', 1);
			await shop.up.says('stderr', /^wallets-1 +ended by SIGKILL/m);
			await found(
				() => api.work({}),
				({ unreachable }) => unreachable.length === 0,
			);
			await begin('users-1', 'freeze', 300);
			await found(
				() => api.work({}),
				({ unreachable }) => unreachable.includes('users-1'),
			);
			assert.equal(await shop.up.stop('SIGTERM'), 0);
		},
	);
});

test('an operator signs in and decides about failed work; markup stays text', {
	skip,
}, async () => {
	await using app = await troubledApp({ isDevelopment: false });
	await using browser = await openBrowser();
	await using tab = await browser.open(`${app.url}/#/logs`);
	const { page } = tab;
	const card = (name: string) => page.getByRole('region', { name });
	await page.getByLabel('Token').fill(app.token);
	await check(tab, 'sign-in');
	await page.keyboard.press('Enter');
	await card('Newest lines').waitFor();
	await page.keyboard.type('/account\n');
	await page.waitForURL(/text=account/);
	await app.plan({ guest: MARKUP });
	await page.getByText(`there is no account for ${MARKUP}`).first().click();
	await check(tab, 'logs');

	await page.keyboard.type('gw');
	const event = card('Failed work').getByRole('row', { name: /^event/ });
	await event.getByText(`there is no account for ${MARKUP}`).waitFor();
	await check(tab, 'work');
	await card('Jobs').getByRole('button', { name: 'Discard' }).click();
	await check(tab, 'question');
	await page.keyboard.press('Escape');
	await confirm(card('Jobs'), 'Retry');
	await found(
		() => app.api.work({}),
		({ jobs }) => jobs[0]?.state === 'failed',
	);
	await confirm(card('Jobs'), 'Discard');
	await page.getByText('No job waits.').waitFor();
	await confirm(event, 'Retry');
	await confirm(event, 'Discard');
	await event.waitFor({ state: 'detached' });

	await card('Failed work').getByRole('link', { name: 'trips@1/book' }).click();
	await card('Steps by service')
		.getByText(/charge \d+× failed/)
		.waitFor();
	await confirm(page.getByRole('main'), 'Compensate');
	await card('Steps by service').getByText('reserve compensate compensation').waitFor();
	await check(tab, 'saga');
	await visit(page, 'Audit log');
	await check(tab, 'audit');
	assert.deepEqual(await page.locator('td b').allTextContents(), [
		'compensate',
		'discard',
		'retry',
		'discard',
		'retry',
	]);
});

test('an operator finds sagas and jobs, and changes them in bulk', { skip }, async () => {
	await using app = await troubledApp();
	for (let guest = 0; guest < 52; guest++) await app.plan({ guest: `g${guest}` });
	await found(
		() => app.api.work({}),
		({ sagas }) => sagas.filter(({ attempts }) => attempts > 0).length === 52,
	);
	await using browser = await openBrowser();
	await using tab = await browser.open(`${app.url}/#/work`);
	const { page } = tab;
	const [dialog, sagas] = [page.getByRole('dialog'), page.getByRole('region', { name: 'Sagas' })];
	await page.getByRole('link', { name: 'Find sagas' }).click();
	await page.getByRole('link', { name: 'Further rows' }).click();
	await page.getByRole('link', { name: 'First rows' }).waitFor();
	assert.equal(await sagas.getByRole('link', { name: 'trips@1/book' }).count(), 2);

	await sagas.getByRole('button', { name: 'Terminate all' }).click();
	await dialog.getByRole('heading', { name: 'Terminate 52 sagas?' }).waitFor();
	assert.ok(await dialog.getByRole('button', { name: 'Terminate' }).isDisabled());
	await dialog.getByLabel('I mean all of them').check();
	await check(tab, 'bulk-question');
	await dialog.getByRole('button', { name: 'Terminate' }).click();
	await page.getByRole('row', { name: /Terminate 52 sagas none done 52 changed/ }).waitFor();
	await page.getByLabel('State').selectOption('terminated');
	await sagas.getByText('terminated').nth(49).waitFor();
	await check(tab, 'saga-finder');

	await page.setViewportSize({ width: 1_280, height: 800 });
	const discardAll = page.getByRole('button', { name: 'Discard all' });
	await page.goto(`${app.url}/#/work?list=jobs&comand=greet`);
	await page.getByText('The list ignores “comand”').waitFor();
	await page.goto(`${app.url}/#/work?list=jobs&command=greet`);
	await discardAll.waitFor();
	await page.getByLabel('Created before').pressSequentially('01012020');
	await page.getByText('The list ignores “Created before”').waitFor();
	assert.equal(await discardAll.count(), 0);
	await page.getByRole('row').nth(50).waitFor();
	const discard = await page.getByRole('button', { name: 'Discard' }).first().boundingBox();
	assert.ok(discard && discard.x + discard.width < 1_280);
	await tab.picture('console-unclear-filter');
	await page.getByLabel('Created before').fill('2999-01-01T00:00');
	await page.getByLabel('Error').fill('"G1');
	await page.getByRole('button', { name: 'Retry all' }).click();
	await dialog.getByRole('heading', { name: 'Retry 11 jobs?' }).waitFor();
	await dialog.getByRole('button', { name: 'Retry' }).click();
	const retried = page.getByRole('row', { name: '11 failed again' });
	await retried.waitFor();
	await tab.picture('console-failed-again');
	await retried.getByRole('link').first().click();
	await page.getByRole('region', { name: 'Input' }).getByText('"guest": "g1').waitFor();
	await check(tab, 'job');
	await page.getByRole('main').getByRole('link', { name: 'Trace' }).click();
	await page.getByRole('link', { name: 'Saga' }).click();
	await page.getByRole('region', { name: 'Input' }).getByText('"guest": "g1').waitFor();

	await page.goto(`${app.url}/#/traces`);
	await page.getByLabel('Slower than').fill('1.5s');
	await page.getByLabel('Trace id').fill('AB');
	await page.getByLabel('Error code').focus();
	await page.waitForURL(/minMs=1500&traceId=ab/);

	await page.goto(`${app.url}/#/work?list=jobs&command=greet`);
	await page.getByLabel('Error').fill('"g1');
	await page.getByLabel('Created since').fill('2020-01-01T00:00');
	await discardAll.click();
	await dialog.getByRole('heading', { name: 'Discard 11 jobs?' }).waitFor();
	await dialog.getByRole('button', { name: 'Discard' }).click();
	await page.getByText('No job matches.').waitFor();
	await page.setViewportSize(viewports.phone);
	await check(tab, 'job-finder');
});

test('a waterfall of 10,000 spans has only the rows in sight, and follows the keyboard', {
	skip,
}, async (t) => {
	await using app = await troubledApp();
	await using browser = await openBrowser();
	await using tab = await browser.open(await sendLargeTrace(app, MARKUP));
	const tree = tab.page.getByRole('tree');
	await tree.press('End');
	await tree.getByRole('treeitem', { name: `${MARKUP} 10000`, selected: true }).waitFor();
	assert.ok((await tree.getByRole('treeitem').count()) < 60);
	await check(tab, 'large');
	t.diagnostic(await scrollThrough(tab.page));
	await tree.press('Home');
	await tree.press('ArrowLeft');
	await tree.getByRole('treeitem', { expanded: false }).waitFor();
	assert.equal(await tree.getByRole('treeitem').count(), 1);
});
