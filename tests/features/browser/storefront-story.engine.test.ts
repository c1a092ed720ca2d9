import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { orderNumber } from '@shop/contracts';
import { noBrowser, openBrowser, type TestBrowser } from './testing-browser.ts';
import {
	basketOf,
	giftCard,
	openTestedShop,
	ordersOf,
	registered,
	somebody,
	type TestedShop,
	Visit,
} from './testing-storefront.ts';

suite('the storefront', { skip: noBrowser }, () => {
	let shop: TestedShop;
	let browser: TestBrowser;
	before(async () => {
		shop = await openTestedShop();
		browser = await openBrowser();
	});
	after(async () => {
		await browser?.[Symbol.asyncDispose]();
		await shop?.[Symbol.asyncDispose]();
	});

	test('a customer searches, registers, orders, sees the order confirmed, and cancels it', async () => {
		await using tab = await browser.open(shop.url);
		const { page } = tab;
		const visit = new Visit(page);
		await visit.heading('All products');
		assert.equal(await page.title(), 'All products · Quayside');
		await page.getByRole('searchbox', { name: 'Search products' }).pressSequentially('moka pot');
		await visit.heading('Results for “moka pot”');
		await page.getByText('1 product', { exact: true }).waitFor();
		assert.equal(await page.getByRole('listitem').locator('h2').count(), 1);
		assert.equal(new URL(page.url()).search, '?query=moka+pot');
		await visit.link('Moka pot, 6 cups');
		await visit.heading('Moka pot, 6 cups');
		await visit.press('Add to basket');
		await visit.press('Add to basket');
		await visit.link('See basket');
		await visit.heading('Basket');
		await visit.link('Sign in to order');
		await visit.link('Create an account');
		await visit.signUp(somebody());
		// The customer is back at the basket, with its products.
		await visit.heading('Basket');
		await visit.press('Place order');
		await visit.heading(/^Order /);
		const number = orderNumber(page.url());
		await visit.sees('Your order is confirmed');
		await visit.sees('€65.80');
		await page.getByRole('link', { name: 'Basket', exact: true }).waitFor();
		assert.equal(await page.title(), `Order ${number}, confirmed · Quayside`);

		await visit.press('Cancel order');
		await page.getByRole('dialog', { name: 'Cancel this order?' }).waitFor();
		await page.getByRole('dialog').getByRole('button', { name: 'Cancel order' }).click();
		await visit.sees('Your order is cancelled');
		await visit.sees('Your payment was refunded.');
		await visit.link('Orders');
		await visit.heading('Your orders');
		const line = page.getByRole('listitem').filter({ hasText: 'Cancelled' });
		await line.getByRole('link', { name: `Order ${number}` }).waitFor();
		await line.getByText('Moka pot, 6 cups').waitFor();
		await visit.press('Sign out');
		await page.getByRole('link', { name: 'Sign in' }).waitFor();
	});

	test('invalid fields of a form have the messages of the contract', async () => {
		await using tab = await browser.open(`${shop.url}/sign-up`);
		const { page } = tab;
		const visit = new Visit(page);
		await visit.signUp({ name: '', email: 'ada', password: 'short' });
		const described = async (label: string): Promise<string> => {
			const field = page.getByLabel(label);
			assert.equal(await field.getAttribute('aria-invalid'), 'true');
			const ids = ((await field.getAttribute('aria-describedby')) ?? '').split(' ');
			return page.locator(`#${ids.at(-1)}`).innerText();
		};
		await visit.sees('Name must not be blank.');
		assert.equal(await described('Name'), 'Name must not be blank.');
		assert.equal(await described('Email'), 'Email must be an address such as ada@example.com.');
		assert.equal(await described('Password'), 'Password must have at least 8 characters.');
		assert.equal(await page.getByLabel('Name').and(page.locator(':focus')).count(), 1);

		const known = await registered(shop.url);
		await visit.signUp(known);
		await visit.sees('Email belongs to an account already.');
		await page.getByRole('main').getByRole('link', { name: 'Sign in' }).click();
		await visit.signIn({ ...known, password: 'something else' });
		await visit.sees('Email or password is wrong');
		await visit.signIn(known);
		await visit.heading('All products');
	});

	test('a declined payment is explained, with the limit, and nothing was charged', async () => {
		await using tab = await browser.open(shop.url);
		const visit = new Visit(tab.page);
		await visit.comesAs(await registered(shop.url));
		await visit.putIntoBasket('COF-011');
		await visit.order('The payment was declined');
		await visit.sees(
			'This order costs €1,899.00. The shop accepts at most €1,000.00 in one payment.',
		);
		await visit.sees('Nothing was charged.');
		await visit.sees('One product alone costs more than that');
		await visit.press('Order again');
		await visit.heading('Basket');
		await visit.sees('Dual boiler espresso machine');
	});

	test('an order above the stock gets a warning, is rejected as a whole, and explains each line', async () => {
		await using tab = await browser.open(shop.url);
		const visit = new Visit(tab.page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		await visit.putIntoBasket('TEA-011', 4);
		await visit.sees('Only 3 left. The shop will reject the whole order.');
		await visit.order('Not enough in stock');
		await visit.sees('you ordered 4, 3 left.');
		await visit.sees('Nothing was reserved or charged.');
		await visit.press('Order again');
		await visit.heading('Basket');
		assert.equal(
			await tab.page.getByRole('spinbutton', { name: /^Quantity of / }).inputValue(),
			'3',
		);
		const orders = await ordersOf(shop.url, person);
		const [rejected] = (await orders.list({})).items;
		await visit.order('Your order is confirmed');
		await tab.page.goto(`${shop.url}/orders/${rejected?.id}`);
		await visit.press('Order again');
		await tab.page
			.getByRole('alert')
			.getByText(/^Sold out: .*raku/)
			.waitFor();
	});

	test('a quantity is what the customer has typed, and an invalid one blocks the order', async () => {
		await using tab = await browser.open(shop.url);
		const { page } = tab;
		const visit = new Visit(page);
		await visit.comesAs(await registered(shop.url));
		await visit.putIntoBasket('TEA-006', 2);
		await visit.link('See basket');
		const field = page.getByRole('spinbutton');
		for (const typed of ['1.5', '1500', '0']) {
			await field.selectText();
			await field.pressSequentially(typed);
			await visit.sees('Enter a whole number from 1 to 1000.');
			await visit.press('Place order');
			await field.and(page.locator(':focus')).waitFor();
			assert.equal(await field.inputValue(), typed);
			await page.getByRole('link', { name: 'Basket 2', exact: true }).waitFor();
		}
		await field.fill('12');
		await visit.press('Place order');
		await visit.sees('12 × ');
	});

	test('a wallet takes a card once there is room, and its credit shows in basket, order and refund', async () => {
		await using tab = await browser.open(shop.url);
		const { page } = tab;
		const visit = new Visit(page);
		await visit.comesAs(await registered(shop.url));
		await page.goto(`${shop.url}/wallet`);
		let requests = 0;
		page.on('request', (request) => {
			if (request.url().endsWith('/wallet/gift-cards')) requests++;
		});
		const redeem = page.getByRole('button', { name: 'Redeem' });
		for (const balance of ['€500.00', '€1,000.00']) {
			await page.getByLabel('Gift card code').fill(await giftCard(shop, 50_000));
			await redeem.dblclick();
			await visit.sees(`Your credit is now ${balance}.`);
		}
		await page.getByLabel('Gift card code').fill(await giftCard(shop, 100));
		await visit.press('Redeem');
		await visit.sees('Your wallet is full.');
		assert.equal(requests, 3);

		const other = new Visit(await page.context().newPage());
		const shows = (label: string, amount: string) =>
			other.page.locator('.between', { hasText: label }).getByText(amount).waitFor();
		await other.page.goto(shop.url);
		await other.putIntoBasket('COF-011');
		await other.link('See basket');
		await shows('Gift credit', '€1,000.00');
		await shows('To pay', '€899.00');
		await other.order('Your order is confirmed');
		await shows('Paid with gift credit', '€1,000.00');
		await shows('Charged', '€899.00');

		await visit.press('Redeem');
		await visit.sees('Your credit is now €1.00.');
		await other.press('Cancel order');
		await other.page.getByRole('dialog').getByRole('button', { name: 'Cancel order' }).click();
		await shows('Back to your wallet', '€1,000.00');
		await shows('Refunded', '€899.00');
	});

	test('an order changes on the page when it is changed elsewhere', async () => {
		await using tab = await browser.open(shop.url);
		const visit = new Visit(tab.page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		await visit.putIntoBasket('TEA-003');
		await visit.order('Your order is confirmed');
		await visit.sees('Live');
		const id = new URL(tab.page.url()).pathname.split('/').at(-1) ?? '';
		await (await ordersOf(shop.url, person)).cancel({ id });
		await visit.sees('Your order is cancelled');
		await tab.page.getByText('Live').waitFor({ state: 'detached' });
		await tab.page.getByRole('status').filter({ hasText: 'Your order is cancelled' }).waitFor();
	});

	test('when the response is lost and the page is loaded again, there is one order', async () => {
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		await visit.putIntoBasket('TEA-002', 2);
		await page.goto(`${shop.url}/basket`);
		const keys = new Set<string>();
		await page.route('**/v1/orders', async (route) => {
			keys.add((await route.request().allHeaders())['idempotency-key'] ?? '');
			// The request reaches the shop, but its response is lost.
			await route.fetch();
			await route.abort('connectionreset');
		});
		await page.getByRole('button', { name: 'Place order' }).dblclick();
		await visit.heading('Did your order arrive?');
		await visit.sees('Asking again is safe');
		// The page retries by itself, once it has a token. That response is lost, too.
		const isLost = page.waitForEvent('requestfailed', (one) => one.url().endsWith('/v1/orders'));
		await page.reload();
		await visit.heading('Did your order arrive?');
		await isLost;
		// Otherwise the old page may get the response while the new one loads, and empty the basket.
		await page.goto('about:blank');
		await page.unroute('**/v1/orders');
		await page.goto(`${shop.url}/basket`);
		await visit.heading(/^Order /);
		await visit.sees('Your order is confirmed');
		assert.equal(keys.size, 1);
		const { items } = await (await ordersOf(shop.url, person)).list({});
		assert.equal(items.length, 1);
		assert.deepEqual(
			items[0]?.lines.map(({ sku, quantity }) => [sku, quantity]),
			[['TEA-002', 2]],
		);
		await page.getByRole('link', { name: 'Basket', exact: true }).waitFor();
	});

	test('two clicks and a reload while the order is on its way place it once', async () => {
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		await visit.putIntoBasket('TEA-004');
		await page.goto(`${shop.url}/basket`);
		const reached = Promise.withResolvers<void>();
		let isHeld = true;
		await page.route('**/v1/orders', async (route) => {
			if (!isHeld) return route.continue();
			await route.fetch();
			// Never gets a response, because the page reloads first.
			isHeld = false;
			reached.resolve();
		});
		await page.getByRole('button', { name: 'Place order' }).dblclick();
		await reached.promise;
		await page.reload();
		await visit.sees('Your order is confirmed');
		const { items } = await (await ordersOf(shop.url, person)).list({});
		assert.equal(items.length, 1);
	});

	test('basket, session and search survive a reload, and the list the way back', async () => {
		await using tab = await browser.open(`${shop.url}/?category=Tea`);
		const { page } = tab;
		const visit = new Visit(page);
		await visit.heading('Tea');
		await page.getByRole('button', { name: 'Add Bamboo whisk to basket' }).click();
		await page.reload();
		await visit.heading('Tea');
		await page.getByRole('link', { name: 'Basket 1', exact: true }).waitFor();
		await visit.comesAs(await registered(shop.url));
		await page.reload();
		await page.getByRole('link', { name: 'Orders' }).waitFor();

		const products = page.getByRole('list', { name: 'Products' }).getByRole('listitem');
		await products.first().waitFor();
		await visit.press('Show more');
		await products.nth(47).waitFor();
		assert.equal(await products.count(), 48);
		// The first new item has the focus, because the button may be gone.
		const focused = page.locator(':focus');
		assert.equal(await focused.innerText(), await products.nth(24).locator('h2').innerText());
		await products.nth(40).getByRole('link').scrollIntoViewIfNeeded();
		const whereItWas = await page.evaluate<number>('scrollY');
		assert.ok(whereItWas > 500, `${whereItWas}`);
		await products.nth(40).getByRole('link').click();
		await page.getByRole('link', { name: 'All products' }).waitFor();
		await page.goBack();
		await products.nth(47).waitFor();
		assert.equal(await page.evaluate('scrollY'), whereItWas);
		await page.goForward();
		await page.getByRole('link', { name: 'All products' }).waitFor();
		assert.equal(await page.evaluate('scrollY'), 0);
	});

	test('a basket follows its customer to another browser, and a product counts its views', async () => {
		const person = await registered(shop.url);
		await using phone = await browser.open(shop.url);
		await using laptop = await browser.open(shop.url);
		const [first, second] = [new Visit(phone.page), new Visit(laptop.page)];
		await first.comesAs(person);
		await Promise.all([
			phone.page.waitForResponse('**/v1/basket/TEA-007'),
			first.putIntoBasket('TEA-007'),
		]);
		await first.sees('1 view');
		await second.putIntoBasket('TEA-008');
		await second.comesAs(person);
		await laptop.page.getByRole('link', { name: 'Basket 2' }).waitFor();
		await laptop.page.goto(`${shop.url}/products/TEA-007`);
		await second.sees('1 item in your basket');
		await second.sees('2 views');
	});

	test('a basket stays with its customer, also with changes that the shop has not got', async () => {
		const [ada, bob] = [await registered(shop.url), await registered(shop.url)];
		const [ofAda, ofBob] = [await basketOf(shop.url, ada), await basketOf(shop.url, bob)];
		await ofBob.setQuantity({ sku: 'TEA-002', quantity: 5 });
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		const counts = (name: string) => page.getByRole('link', { name, exact: true }).waitFor();
		await visit.comesAs(ada);
		await Promise.all([
			page.waitForEvent('requestfinished', (one) => one.url().endsWith('/basket/TEA-003')),
			visit.putIntoBasket('TEA-003'),
		]);
		await page.route('**/v1/basket/TEA-004', (route) => route.fulfill({ status: 500 }));
		await visit.putIntoBasket('TEA-004', 2);
		await visit.signOut();
		await counts('Basket');
		await page.unroute('**/v1/basket/TEA-004');

		await visit.comesAs(bob);
		await counts('Basket 5');
		assert.deepEqual((await ofBob.basket()).lines, [{ sku: 'TEA-002', quantity: 5 }]);
		await visit.signOut();
		assert.doesNotMatch(await page.evaluate<string>('JSON.stringify(localStorage)'), /TEA-002/);

		// An order on another device does this.
		await ofAda.setQuantity({ sku: 'TEA-003', quantity: 0 });
		await visit.comesAs(ada);
		await counts('Basket 2');
		assert.deepEqual((await ofAda.basket()).lines, [{ sku: 'TEA-004', quantity: 2 }]);

		// A sign-in on the API page replaces the cookie.
		await page.evaluate(`fetch('/v1/sessions', {
			method: 'POST',
			headers: { 'content-type': 'application/json' },
			body: '${JSON.stringify({ email: bob.email, password: bob.password })}',
		}).then(() => {})`);
		await page.goto(`${shop.url}/basket`);
		await visit.sees('Your session has ended');
	});

	test('a session that the shop no longer takes leads to the sign-in, and back', async () => {
		await using tab = await browser.open(shop.url);
		const { page } = tab;
		const visit = new Visit(page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		await page.goto(`${shop.url}/orders`);
		await visit.heading('Your orders');
		assert.equal(await page.evaluate('document.cookie'), '', 'no script can read the session');
		await page.context().clearCookies();
		await page.goto(`${shop.url}/orders`);
		await visit.heading('Sign in');
		await visit.sees('Your session has ended');
		await visit.signIn(person);
		await visit.heading('Your orders');
		await visit.sees('You have not ordered anything yet.');
	});

	test('the page signs out only with the shop, and a late renewal does not sign it in again', async () => {
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		await visit.comesAs(await registered(shop.url));
		const renewed = Promise.withResolvers<void>();
		const signedOut = Promise.withResolvers<void>();
		await page.route('**/v1/sessions/renewal', async (route) => {
			const response = await route.fetch();
			renewed.resolve();
			await signedOut.promise;
			await route.fulfill({ response });
		});
		await page.goto(`${shop.url}/orders`);
		await renewed.promise;

		await page.route('**/v1/sessions', (route) => route.fulfill({ status: 500 }), { times: 1 });
		await visit.press('Sign out');
		await visit.sees('You are still signed in');
		await visit.press('Sign out');
		await page.getByRole('link', { name: 'Sign in' }).waitFor();
		const late = page.waitForEvent('requestfinished', (one) => one.url().endsWith('/renewal'));
		signedOut.resolve();
		await late;
		await visit.link('Basket');
		await visit.heading('Your basket is empty');
		assert.equal(await page.evaluate("localStorage.getItem('session')"), null);
	});

	test('products and orders that are not there say so, and so do addresses', async () => {
		await using tab = await browser.open(`${shop.url}/products/NOPE-001`);
		const visit = new Visit(tab.page);
		await visit.heading('Product not found');
		await visit.link('See all products');
		await visit.heading('All products');
		await tab.page.getByRole('searchbox').fill('zeppelin');
		await visit.sees('No product matches “zeppelin”.');
		await visit.comesAs(await registered(shop.url));
		await tab.page.goto(`${shop.url}/orders/00000000-0000-4000-8000-000000000000`);
		await visit.heading('Order not found');
		await tab.page.goto(`${shop.url}/no/such/page`);
		await visit.heading('Page not found');
		await tab.page.goto(`${shop.url}/?show=abc`);
		await visit.sees('First 24 products');
		for (const next of ['http://[', '/.//example.com', 'mailto:ada']) {
			await tab.page.goto(`${shop.url}/sign-in?next=${next}`);
			const link = tab.page.getByRole('link', { name: 'Create an account' });
			assert.equal(await link.getAttribute('href'), '/sign-up?next=/');
		}
	});

	test('a rate limit is shown as such, and the order appears after it', async () => {
		await using tab = await browser.open(shop.url);
		const { page } = tab;
		const visit = new Visit(page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		const orders = await ordersOf(shop.url, person);
		const { id } = await orders.place({ lines: [{ sku: 'TEA-003', quantity: 1 }] });
		await page.route(/\/v1\/(?:orders|products)\//, (route) =>
			route.fulfill({
				status: 429,
				headers: { 'content-type': 'application/problem+json', 'retry-after': '60' },
				json: {
					type: 'urn:flotilla:error:FLOTILLA_RATE_LIMITED',
					title: 'Rate limited',
					status: 429,
					code: 'FLOTILLA_RATE_LIMITED',
					detail: 'Too many requests.',
					requestId: 'request-1',
					effect: 'none',
				},
			}),
		);
		for (const path of ['/products/TEA-003', `/orders/${id}`]) {
			await page.goto(shop.url + path);
			await visit.sees('That was too fast.');
		}
		await page.unrouteAll();
		await visit.sees('Your order is confirmed');
	});

	test('the message for a bug in the shop has the request id', async () => {
		await using tab = await browser.open(`${shop.url}/?query=tent`, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		await page.getByRole('link', { name: 'Two-person tent' }).waitFor();
		await page.route('**/v1/products?*', (route) =>
			route.fulfill({
				status: 500,
				contentType: 'application/problem+json',
				body: JSON.stringify({
					type: 'urn:flotilla:error:FLOTILLA_HANDLER_FAILED',
					title: 'Internal error',
					status: 500,
					code: 'FLOTILLA_HANDLER_FAILED',
					detail: 'It failed.',
					requestId: 'request-4711',
					effect: 'none',
				}),
			}),
		);
		await page.getByRole('searchbox').fill('lamp');
		const alert = page.getByRole('alert');
		await alert.getByText('Something went wrong in the shop').waitFor();
		await alert.getByText('request-4711').waitFor();
		assert.equal(await page.getByRole('link', { name: 'Two-person tent' }).count(), 0);
		await page.unroute('**/v1/products?*');
		await visit.press('Try again');
		await page.getByRole('link', { name: 'Desk lamp, adjustable arm' }).waitFor();
	});

	test('the page reports a lost network, and recovers by itself', async () => {
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		await page.context().setOffline(true);
		await visit.sees('The shop cannot be reached.');
		await page.getByRole('searchbox').fill('compass');
		await visit.heading('Results for “compass”');
		await page.context().setOffline(false);
		await page.getByText('The shop cannot be reached.').first().waitFor({ state: 'detached' });
		// The page repeats the failed search by itself.
		await page.getByRole('link', { name: 'Compass with mirror' }).waitFor();
	});

	test('the reader chooses between light and dark, and the page remembers', async () => {
		await using tab = await browser.open(shop.url);
		const { page } = tab;
		const ground = (): Promise<string> =>
			page.evaluate<string>('getComputedStyle(document.body).backgroundColor');
		const light = await ground();
		await page.getByRole('button', { name: 'Dark appearance' }).click();
		await page.getByRole('button', { name: 'Dark appearance', pressed: true }).waitFor();
		const dark = await ground();
		assert.notEqual(dark, light);
		await page.reload();
		await page.getByRole('button', { name: 'Dark appearance', pressed: true }).click();
		assert.equal(await ground(), light);
	});
});

suite('the storefront and a shop that becomes unavailable', { skip: noBrowser }, () => {
	test('an order page resumes by itself after the shop was restarted', async () => {
		await using shop = await openTestedShop();
		await using browser = await openBrowser();
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		const person = await registered(shop.url);
		await visit.comesAs(person);
		await visit.putIntoBasket('TEA-005');
		await visit.order('Your order is confirmed');
		await visit.sees('Live');
		await visit.page.getByRole('link', { name: 'Quayside' }).waitFor();

		await shop.close();
		await visit.sees('Reconnecting. The status may be old.');
		await visit.sees('The shop cannot be reached.');
		// The last known status stays visible.
		await visit.sees('Your order is confirmed');
		await shop.reopen();
		await page
			.getByText('The shop cannot be reached.')
			.waitFor({ state: 'detached', timeout: 30_000 });
		await visit.sees('Live');
		const id = new URL(page.url()).pathname.split('/').at(-1) ?? '';
		await (await ordersOf(shop.url, person)).cancel({ id });
		await visit.sees('Your order is cancelled');
	});

	test('the basket is kept while the shop is unavailable, and can be ordered when it is back', async () => {
		await using shop = await openTestedShop();
		await using browser = await openBrowser();
		await using tab = await browser.open(shop.url, { losesRequests: true });
		const { page } = tab;
		const visit = new Visit(page);
		await visit.comesAs(await registered(shop.url));
		await page.getByRole('searchbox').fill('scarf');
		await page.getByRole('button', { name: /^Add Scarf/ }).click();
		await shop.close();
		await page.getByRole('searchbox').fill('lamp');
		await visit.sees('The shop cannot be reached.');
		await page.getByRole('link', { name: 'Basket 1', exact: true }).click();
		await visit.sees('You can order as soon as the shop responds.');
		// Clicking the disabled button has no effect.
		await page.getByRole('button', { name: 'Place order' }).click({ force: true });
		await visit.heading('Basket');
		await shop.reopen();
		await page
			.getByText('You can order as soon as the shop responds.')
			.waitFor({ state: 'detached', timeout: 30_000 });
		await visit.press('Place order');
		await visit.sees('Your order is confirmed');
	});
});
