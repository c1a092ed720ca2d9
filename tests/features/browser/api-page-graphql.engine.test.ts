import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import type { Page } from 'playwright-core';
import { type ApiPage, onResponse, openApiPage, send, titled } from './testing-api-page.ts';
import { colourSchemes, noBrowser, viewports } from './testing-browser.ts';

suite('the form for GraphQL', { skip: noBrowser }, () => {
	let api: ApiPage;
	before(async () => {
		api = await openApiPage();
	});
	after(() => api?.[Symbol.asyncDispose]());

	const document = (page: Page) => page.getByLabel('Document');
	const variables = (page: Page) => page.getByLabel('Variables');

	async function respond(page: Page): Promise<Record<string, unknown>> {
		const text = await page.getByRole('region', { name: 'Body of the response' }).innerText();
		return JSON.parse(text);
	}

	async function ask(page: Page, field: string, values: object): Promise<Record<string, unknown>> {
		await page.getByRole('button', { name: field, exact: true }).click();
		await variables(page).fill(JSON.stringify(values));
		await send(page);
		await onResponse(page, '200');
		return respond(page);
	}

	test('a visitor of /graphql signs in, orders, and watches the order, with the documents of the page', async () => {
		await using tab = await api.open();
		const { page } = tab;
		await page.goto(`${api.url}/graphql`);
		await titled(page, 'GraphQL');
		const ada = { email: 'ada@example.com', password: 'analytical engine' };
		await ask(page, 'usersRegister', { ...ada, name: 'Ada' });
		await ask(page, 'usersSignIn', ada);
		await page.getByRole('button', { name: 'Use its token from now on' }).click();
		const placed = await ask(page, 'ordersPlace', { lines: [{ sku: 'COF-001', quantity: 1 }] });
		const { ordersPlace: order } = placed.data as { ordersPlace: { id: string; lines: object[] } };
		assert.deepEqual(Object.keys(order.lines[0] ?? {}), ['sku', 'quantity', 'price', 'product']);
		await page.getByRole('button', { name: 'ordersWatch', exact: true }).click();
		await variables(page).fill(JSON.stringify({ id: order.id }));
		await document(page).press('Control+Enter');
		await page.locator('.events').getByText('"confirmed"').waitFor();
		await page.getByText('1 item, open').waitFor();
		await page.getByRole('button', { name: 'Stop' }).click();
		await page.getByText('1 item, stopped here').waitFor();
	});

	test('mistakes are shown', async () => {
		await using tab = await api.open('graphql');
		const { page } = tab;
		await titled(page, 'GraphQL');
		await document(page).fill('{ nothing }');
		await send(page);
		await onResponse(page, '400');
		await page.getByText('Cannot query field').waitFor();
		await variables(page).fill('{ a: 1');
		await send(page);
		await page.getByText('This is not JSON').waitFor();
	});

	for (const [name, viewport] of Object.entries(viewports)) {
		for (const colourScheme of colourSchemes) {
			test(`nothing keeps anybody out on a ${name}, ${colourScheme}`, async () => {
				await using tab = await api.open('graphql', { viewport, colourScheme });
				await titled(tab.page, 'GraphQL');
				await tab.page.getByRole('button', { name: 'productsCategories', exact: true }).click();
				await send(tab.page);
				await onResponse(tab.page, '200');
				await tab.picture(`graphql-${name}-${colourScheme}`);
				await tab.checkFits();
				await tab.checkAccessible();
			});
		}
	}
});
