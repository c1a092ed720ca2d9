import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openShop } from '@shop/app';
import type { Page } from 'playwright-core';
import { openBrowser, type Tab, type TabOptions } from './testing-browser.ts';

/** The API page of the real shop, in a browser. */
export interface ApiPage extends AsyncDisposable {
	/** The address of the shop. */
	readonly url: string;
	/** Opens the page at an operation, or at the overview. */
	open(operation?: string, options?: TabOptions): Promise<Tab>;
}

export async function openApiPage(): Promise<ApiPage> {
	await using opened = new AsyncDisposableStack();
	const data = await mkdtemp(join(tmpdir(), 'shop-'));
	opened.defer(() => rm(data, { recursive: true, force: true }));
	const { url } = opened.use(await openShop({ port: 0, dataDir: data, logLevel: 'error' }));
	const browser = opened.use(await openBrowser());
	const close = opened.move();
	return {
		url,
		open: (operation, options) =>
			browser.open(`${url}/docs/${operation === undefined ? '' : `#${operation}`}`, options),
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

/** Waits until the page has this title. */
export const titled = (page: Page, text: string): Promise<void> =>
	page.getByRole('heading', { level: 1, name: text, exact: true }).waitFor();

export const send = (page: Page): Promise<void> =>
	page.getByRole('button', { name: 'Send' }).click();

/** Waits for a response with this status. */
export const onResponse = (page: Page, status: string): Promise<void> =>
	page.locator('.response-head .status', { hasText: status }).waitFor();

/** Selects an operation in the list. */
export async function choose(page: Page, operation: string): Promise<void> {
	await page.getByRole('navigation').locator(`a[href="#${operation}"]`).click();
	await titled(page, operation);
}
