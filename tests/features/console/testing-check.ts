import assert from 'node:assert/strict';
import type { Tab } from '../browser/testing-browser.ts';

/** Waits until a page of the console has loaded. It must fit, be accessible, and have made no image of markup. */
export async function check(tab: Tab, name: string): Promise<void> {
	await tab.page.locator('main:not(:has([aria-busy]))').waitFor();
	await tab.picture(`console-${name}`);
	await tab.checkFits();
	await tab.checkAccessible();
	assert.equal(await tab.page.locator('img').count(), 0);
}
