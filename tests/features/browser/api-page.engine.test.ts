import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, suite, test } from 'node:test';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { type ApiPage, choose, onResponse, openApiPage, send, titled } from './testing-api-page.ts';
import { noBrowser } from './testing-browser.ts';

suite('the page of the interface', { skip: noBrowser }, () => {
	let api: ApiPage;
	before(async () => {
		api = await openApiPage();
	});
	after(() => api?.[Symbol.asyncDispose]());

	async function respond(page: Page): Promise<Record<string, unknown>> {
		const text = await page.getByRole('region', { name: 'Body of the response' }).innerText();
		return JSON.parse(text);
	}

	/** Sends the form of an operation as the page has filled it in. */
	async function sendExample(page: Page, operation: string, status: string): Promise<void> {
		await choose(page, operation);
		await send(page);
		await onResponse(page, status);
	}

	/** Signs in the customer of the examples, whom only the first call registers. */
	async function signIn(page: Page): Promise<void> {
		await choose(page, 'users.register');
		await page.getByLabel('Idempotency-Key').fill('ada');
		await sendExample(page, 'users.register', '201');
		await sendExample(page, 'users.signIn', '201');
		await page.getByRole('button', { name: 'Use its token from now on' }).click();
		await page.getByRole('button', { name: 'Token set' }).waitFor();
	}

	test('the overview lists every operation, and leads to each', async () => {
		await using tab = await api.open();
		const { page } = tab;
		await titled(page, 'shop');
		const response = await fetch(`${api.url}/openapi.json`);
		const { paths } = (await response.json()) as { paths: Record<string, object> };
		const routes = Object.entries(paths).flatMap(([path, methods]) =>
			Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
		);
		const shown = await page.getByRole('main').getByRole('link').allInnerTexts();
		for (const route of routes) {
			assert.ok(
				shown.some((text) => text.replaceAll(/\s+/g, ' ').startsWith(`${route} `)),
				route,
			);
		}
		await page.getByRole('main').getByRole('link', { name: 'POST /v1/orders Places' }).click();
		await titled(page, 'orders.place');
		assert.equal(await page.title(), 'orders.place - shop');
		await page.goBack();
		await titled(page, 'shop');
	});

	test('an address with an operation leads to it, and a wrong one says so', async () => {
		await using tab = await api.open('products.get');
		await titled(tab.page, 'products.get');
		const current = tab.page.locator('[aria-current=page]');
		assert.match(await current.innerText(), /^get/);
		await using lost = await api.open('products.nothing');
		await lost.page.getByRole('alert').filter({ hasText: 'no such operation' }).waitFor();
	});

	test('the search finds by any word, by keyboard alone', async () => {
		await using tab = await api.open('users.keys', { hasSlowFrames: true });
		const { page } = tab;
		await titled(page, 'users.keys');
		await page.keyboard.press('/');
		await page.keyboard.type('stock put');
		const links = page.getByRole('navigation').locator('li').getByRole('link');
		const { paths } = (await page.evaluate(async () => (await fetch('/openapi.json')).json())) as {
			readonly paths: Readonly<Record<string, object>>;
		};
		const operations = Object.values(paths).flatMap((methods) => Object.keys(methods));
		await links.first().filter({ hasText: 'adjustStock' }).waitFor();
		assert.equal(await links.count(), 1);
		await page.keyboard.press('Enter');
		await titled(page, 'products.adjustStock');
		await page.locator('h1:focus').waitFor();
		await page.keyboard.press('/');
		await page.keyboard.type('nothing like it');
		await page.getByText('No operation matches all of these words.').waitFor();
		await page.keyboard.press('Escape');
		await links.nth(operations.length - 1).waitFor();
		assert.equal(await links.count(), operations.length);
		await page.keyboard.press('ArrowDown');
		await page.keyboard.press('ArrowDown');
		await page.keyboard.press('ArrowDown');
		await page.keyboard.press('Enter');
		await titled(page, 'orders.ofCustomer');
	});

	test('an operation shows its scopes, its input and its responses', async () => {
		await using tab = await api.open('orders.place');
		const main = tab.page.getByRole('main');
		await titled(tab.page, 'orders.place');
		await main.getByText('Wants a token with the scope user.').waitFor();
		await main.getByText('lines array of object, 1 to 50 items required').waitFor();
		await main.getByText('quantity integer, 1 to 1000 required').waitFor();
		await main.getByText('reason "outOfStock" | "declined" optional').waitFor();
		await main.getByText(/unknownProduct FLOTILLA_INPUT_INVALID/).click();
		await main.getByText('code: "unknownProduct"').waitFor();
		await main.getByText('data object').first().click();
		await main.getByText('skus array of string').waitFor();
		const body = await tab.page.getByLabel('Body application/json').inputValue();
		assert.deepEqual(JSON.parse(body), { lines: [{ sku: 'COF-002', quantity: 1 }] });
	});

	test('a customer registers, signs in, orders and watches the order with the forms', async () => {
		await using tab = await api.open();
		const { page } = tab;
		await titled(page, 'shop');
		await signIn(page);

		await choose(page, 'orders.place');
		await page.getByLabel('Idempotency-Key').waitFor();
		await page.getByRole('button', { name: 'Make one' }).click();
		assert.match(await page.getByLabel('Idempotency-Key').inputValue(), /^[0-9a-f]{32}$/);
		const order = { lines: [{ sku: 'COF-002', quantity: 2 }] };
		await page.getByLabel('Body application/json').fill(JSON.stringify(order));
		await page.getByLabel('Prefer').fill('wait=10');
		await send(page);
		await onResponse(page, '201');
		await tab.picture('placed');
		const { id, status } = await respond(page);
		assert.equal(status, 'confirmed');
		await page.getByText(/^\d+ headers$/).click();
		await page.locator('.headers.plain').getByText('preference-applied').waitFor();
		const repeated = page.waitForResponse('**/v1/orders');
		await send(page);
		const sameKey = (await (await repeated).json()) as { id: string };
		assert.equal(sameKey.id, id);

		await choose(page, 'orders.watch');
		await page.getByLabel('id path').fill(String(id));
		await send(page);
		await page.getByText('1 item, open').waitFor();
		await page
			.locator('.events li')
			.filter({ hasText: String(id) })
			.waitFor();
		await tab.picture('streaming');
		await tab.checkAccessible();
		await page.getByRole('button', { name: 'Stop' }).click();
		await page.getByText('1 item, stopped here').waitFor();
		assert.equal(await page.getByRole('button', { name: 'Stop' }).count(), 0);
		await send(page);
		await page.getByText('1 item, open').waitFor();
		const token = await page.evaluate<string>("sessionStorage.getItem('flotilla-api-token')");
		const headers = { authorization: `Bearer ${token}` };
		await fetch(`${api.url}/v1/orders/${id}/cancel`, { method: 'POST', headers });
		await page.getByText('2 items, ended, the latest first').waitFor();
		assert.match(await page.locator('.events li').first().innerText(), /^2\s[\s\S]*"cancelled"/);
	});

	test('the examples run as given, a double click sends once, and a session uses its cookie', async () => {
		await using tab = await api.open('orders.place');
		const { page } = tab;
		await page.locator('.try-it').getByText('in the file operator-token').waitFor();
		await page.locator('.try-it').getByRole('link', { name: 'users.signIn' }).click();
		await titled(page, 'users.signIn');
		await signIn(page);

		await choose(page, 'orders.place');
		let orders = 0;
		const held = Promise.withResolvers<void>();
		await page.route('**/v1/orders', async (route) => {
			orders++;
			await held.promise;
			await route.continue();
		});
		const button = page.getByRole('button', { name: 'Send' });
		await button.click();
		await button.press('Enter');
		held.resolve();
		await onResponse(page, '201');
		// The second click of a double click may come after the response.
		await button.dispatchEvent('click', { detail: 2 });
		await sendExample(page, 'products.get', '200');
		assert.equal(orders, 1);

		await sendExample(page, 'visits.setQuantity', '204');
		await sendExample(page, 'visits.countView', '200');
		await sendExample(page, 'wallets.redeem', '422');
		assert.equal((await respond(page)).code, 'invalidCard', 'only an issued card has a value');
		await sendExample(page, 'cards.issue', '403');
		assert.doesNotMatch(await page.locator('.problem strong').innerText(), /mesh|instance/);

		await sendExample(page, 'users.renew', '200');
		assert.ok('token' in (await respond(page)));
		await sendExample(page, 'users.signOut', '204');
		await sendExample(page, 'users.renew', '200');
		await page
			.getByRole('region', { name: 'Body of the response' })
			.getByText(/^\{\s*\}$/)
			.waitFor();

		await page.clock.install();
		await page.reload();
		await page.getByRole('button', { name: 'Token set' }).waitFor();
		await page.clock.fastForward('11:00');
		await page.getByRole('button', { name: 'Token expired' }).waitFor();
	});

	test('invalid fields have a message, and rejections name their fields', async () => {
		await using tab = await api.open();
		const { page } = tab;
		await titled(page, 'shop');
		await choose(page, 'orders.get');
		await send(page);
		await page.getByText('This is required.').waitFor();
		await page.locator('#input-path-id:focus').waitFor();
		await page.getByLabel('id path').fill('x');
		await page.getByText('It wants a token, and none is set.').waitFor();
		await send(page);
		await onResponse(page, '401');
		await page.locator('.problem').getByText('no valid credentials').waitFor();
		assert.doesNotMatch(await page.locator('.problem').innerText(), /fleet|instance/);

		await choose(page, 'users.register');
		const body = page.getByLabel('Body application/json');
		await body.fill('{"email": "ada@example.com",\n}');
		await page.getByText(/This is not valid JSON: .*line 2/).waitFor();
		assert.equal(await body.getAttribute('aria-invalid'), 'true');
		await send(page);
		await page.locator('#input-body:focus').waitFor();
		assert.equal(await page.locator('.response-head').count(), 0);
		await body.fill('{"email": "nobody", "password": "short", "name": ""}');
		await send(page);
		await onResponse(page, '422');
		const problem = page.locator('.problem');
		await problem.locator('li', { hasText: '/email' }).waitFor();
		await problem.locator('li', { hasText: '/password' }).waitFor();
		await tab.picture('rejected');
		await tab.checkAccessible();
		await page.getByRole('button', { name: 'Example again' }).click();
		assert.equal(JSON.parse(await body.inputValue()).email, 'ada@example.com');
	});

	test('the token stays in the tab, and is sent to nothing that anybody may call', async () => {
		await using tab = await api.open('products.get');
		const { page } = tab;
		await titled(page, 'products.get');
		await page.getByRole('button', { name: 'Set token' }).click();
		await page.getByLabel('Token', { exact: true }).fill('Bearer abc.def');
		await tab.picture('token');
		await tab.checkAccessible();
		await page.keyboard.press('Enter');
		await page.getByRole('button', { name: 'Token set' }).waitFor();
		const kept = 'JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie])';
		assert.equal(await page.evaluate(kept), '[{"flotilla-api-token":"abc.def"},{},""]');
		await page.getByLabel('sku path').fill('COF-002');
		const sent = page.waitForRequest('**/v1/products/COF-002');
		await send(page);
		assert.equal((await sent).headers().authorization, undefined);
		await choose(page, 'orders.list');
		const secured = page.waitForRequest('**/v1/orders');
		await send(page);
		assert.equal((await secured).headers().authorization, 'Bearer abc.def');
		await page.getByRole('button', { name: 'Token rejected' }).waitFor();
		await page.reload();
		await page.getByRole('button', { name: 'Token set' }).click();
		await page.getByRole('button', { name: 'Forget it' }).click();
		await page.getByRole('button', { name: 'Set token' }).waitFor();
		assert.equal(await page.evaluate(kept), '[{},{},""]');
	});

	test('the commands for a terminal do the same as the form', async () => {
		await using tab = await api.open('users.register', { clipboard: true });
		const { page } = tab;
		await titled(page, 'users.register');
		const body = {
			email: "o'neill@example.com",
			password: 'analytical engine',
			name: 'Ní $HOME `x`',
		};
		await page.getByLabel('Body application/json').fill(JSON.stringify(body, null, 4));
		await page.getByLabel('Idempotency-Key').fill('a b');
		await page.getByRole('button', { name: 'Copy the line for curl' }).click();
		await page.getByRole('button', { name: 'Copied' }).waitFor();
		const line = await page.evaluate<string>('navigator.clipboard.readText()');
		const { stdout } = await promisify(execFile)('sh', ['-c', `${line} -s`]);
		const registered = JSON.parse(stdout);
		assert.equal(registered.name, body.name);
		assert.equal(registered.email, body.email);
		const flotilla = await page.locator('.line code').nth(1).innerText();
		assert.match(flotilla, /^npx flotilla call users\.register '\{"email":"o'\\''neill/);
		assert.ok(flotilla.endsWith(` --url ${api.url} --idempotency-key 'a b'`), flotilla);
	});

	test('everything can be done with the keyboard, and the focus is seen', async () => {
		await using tab = await api.open('products.get');
		const { page } = tab;
		await titled(page, 'products.get');
		const seen: string[] = [];
		const focused = `(() => {
			const { activeElement: at } = document;
			const { outlineStyle, borderColor } = getComputedStyle(at);
			const name = at.labels?.[0]?.textContent ?? at.getAttribute('aria-label') ?? at.textContent;
			return at === document.body ? '' : name.trim() + (outlineStyle === 'none' ? ' UNSEEN' : '');
		})()`;
		for (let press = 0; press < 60; press++) {
			await page.keyboard.press('Tab');
			const name = await page.evaluate<string>(focused);
			if (name === '') break;
			seen.push(name);
		}
		assert.deepEqual(
			seen.filter((name) => name.endsWith('UNSEEN')),
			[],
		);
		const order = [
			'Skip to the content',
			'shop1.0.0',
			'Set token',
			'Search operations',
			'sku path',
			'Send',
		];
		const places = order.map((name) => seen.indexOf(name));
		assert.ok(!places.includes(-1), `${order} among ${seen.join(', ')}`);
		assert.deepEqual(
			places,
			places.toSorted((a, b) => a - b),
		);
		await page.getByLabel('sku path').focus();
		await page.keyboard.press('Control+A');
		await page.keyboard.type('COF-001');
		await page.keyboard.press('Enter');
		await onResponse(page, '200');
	});

	test('the colours follow the system until the reader chooses others', async () => {
		await using tab = await api.open(undefined, { colourScheme: 'dark' });
		const { page } = tab;
		await titled(page, 'shop');
		const ground = (): Promise<string> =>
			page.evaluate<string>('getComputedStyle(document.documentElement).backgroundColor');
		const dark = await ground();
		await page.getByRole('button', { name: 'Use light colours' }).click();
		await page.getByRole('button', { name: 'Use dark colours' }).waitFor();
		const light = await ground();
		assert.notEqual(light, dark);
		await page.reload();
		await titled(page, 'shop');
		assert.equal(await ground(), light);
		await page.getByRole('button', { name: 'Use dark colours' }).click();
		assert.equal(await ground(), dark);
	});
});
