import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, lenient, openLibrary } from '../gateway/testing-library.ts';
import { choose, onResponse, send } from './testing-api-page.ts';
import { noBrowser, openBrowser } from './testing-browser.ts';

test('the API page follows the conventions of the contracts', { skip: noBrowser }, async () => {
	await using api = await openLibrary(
		{ ...lenient, version: { header: 'Api-Version' } },
		{ errors },
	);
	await using browser = await openBrowser();
	// The browser reports a redirect that it does not follow as a failed request.
	await using tab = await browser.open(`${api.url}/docs/#library.me`, { losesRequests: true });
	const { page } = tab;
	await page.getByRole('button', { name: 'Set one' }).click();
	await page.getByLabel('Token', { exact: true }).fill('s:ada');
	await page.getByRole('button', { name: 'Use it' }).click();
	await send(page);
	await onResponse(page, '200');
	await page.getByText(`-H 'api-version: 1' -H "authorization: Token $TOKEN"`).waitFor();

	await choose(page, 'library.change');
	await page.locator('#input-path-book_id').fill('7');
	await page.locator('#input-header-X-Shelves').fill('1\n2');
	await send(page);
	await onResponse(page, '200');
	const body = await page.getByRole('region', { name: 'Body of the response' }).innerText();
	assert.deepEqual(JSON.parse(body).input.shelves, [1, 2]);
	await tab.picture('shape');

	await choose(page, 'library.cover');
	await page.locator('#input-path-book_id').fill('7');
	await send(page);
	await page.getByText('responded with a redirect').first().waitFor();
});
