import assert from 'node:assert/strict';
import { test } from 'node:test';
import { colourSchemes, noBrowser, openBrowser, type Tab, viewports } from './testing-browser.ts';
import {
	giftCard,
	openTestedShop,
	registered,
	type TestedShop,
	Visit,
} from './testing-storefront.ts';

/** The smallest supported window: a desktop at a zoom of 400 %. */
const NARROWEST = { width: 320, height: 640 };

for (const [size, viewport] of Object.entries(viewports)) {
	const name = `every view is accessible and fits, ${size}, light and dark`;
	test(name, { skip: noBrowser }, async () => {
		await using shop = await openTestedShop();
		await using browser = await openBrowser();
		await using tab = await browser.open(shop.url, { viewport });
		await walk(shop, tab, async (view) => {
			for (const colorScheme of colourSchemes) {
				// The page asks for the system's scheme only when it loads. Its button does the same as this.
				await tab.page.evaluate(`document.documentElement.style.colorScheme = '${colorScheme}'`);
				await tab.picture(`${view}-${size}-${colorScheme}`);
				await tab.checkFits();
				await tab.checkAccessible();
			}
		});
	});
}

test('every view fits into the narrowest window', { skip: noBrowser }, async () => {
	await using shop = await openTestedShop();
	await using browser = await openBrowser();
	await using tab = await browser.open(shop.url, { viewport: NARROWEST });
	await walk(shop, tab, () => tab.checkFits());
});

/** Opens all views and checks each. */
async function walk(
	shop: TestedShop,
	{ page }: Tab,
	look: (view: string) => Promise<void>,
): Promise<void> {
	const visit = new Visit(page);
	const tiles = page.getByRole('list', { name: 'Products' }).getByRole('link');

	await visit.heading('All products');
	await tiles.first().waitFor();
	await look('catalogue');
	await page.goto(`${shop.url}/?category=Tea&query=tea`);
	await tiles.first().waitFor();
	await look('found');
	await page.goto(`${shop.url}/?query=zeppelin`);
	await visit.sees('No product matches “zeppelin”.');
	await look('nothing-found');
	await page.goto(`${shop.url}/products/NOPE`);
	await visit.heading('Product not found');
	await look('no-product');
	await page.goto(`${shop.url}/basket`);
	await visit.heading('Your basket is empty');
	await look('basket-empty');

	await visit.putIntoBasket('TEA-011', 4);
	await look('product');
	await visit.putIntoBasket('OUT-006');
	await page.goto(`${shop.url}/basket`);
	await visit.sees('Only 3 left.');
	await look('basket');

	await page.goto(`${shop.url}/sign-up`);
	await visit.signUp({ name: '', email: 'ada', password: 'short' });
	await visit.sees('Name must not be blank.');
	await look('sign-up');
	await page.goto(`${shop.url}/sign-in`);
	const person = await registered(shop.url);
	await visit.signIn({ ...person, password: 'something else' });
	await visit.sees('Email or password is wrong');
	await look('sign-in');
	await visit.signIn(person);
	await visit.heading('All products');
	await visit.link('Orders');
	await visit.sees('You have not ordered anything yet.');
	await look('orders-empty');

	await visit.order('Not enough in stock');
	await visit.sees('you ordered 4, 3 left.');
	await look('order-out-of-stock');
	await visit.putIntoBasket('COF-011');
	await visit.order('The payment was declined');
	await visit.sees('The shop accepts at most');
	await page
		.getByRole('listitem')
		.filter({ hasText: /Reserve the products\s*compensated/ })
		.waitFor();
	await look('order-declined');
	const code = await giftCard(shop, 2_500);
	await page.goto(`${shop.url}/wallet`);
	await page.getByLabel('Gift card code').fill(code);
	await visit.press('Redeem');
	await visit.sees('The gift card is redeemed');
	await visit.putIntoBasket('COF-008', 2);
	await visit.order('Your order is confirmed');
	await visit.sees('Live');
	await visit.sees('Moka pot, 6 cups');
	await visit.sees('€40.80');
	await look('order');
	const orderUrl = page.url();
	await visit.link('Operator');
	await page.getByLabel('Token').fill('wrong');
	await visit.press('Show sales');
	await visit.sees('The shop rejected this token.');
	await page.getByLabel('Token').fill(shop.operatorToken);
	await visit.press('Show sales');
	await visit.sees('€65.80');
	await visit.sees('2 pieces sold');
	await look('sales');
	await visit.link('Quayside');
	await visit.link('Popular');
	await visit.sees('2 pieces sold');
	await page.goto(orderUrl);
	await visit.press('Cancel order');
	await look('order-cancelling');
	await page.getByRole('dialog').getByRole('button', { name: 'Cancel order' }).click();
	await visit.sees('Your order is cancelled');
	await look('order-cancelled');
	await visit.link('Orders');
	await page.getByRole('listitem').filter({ hasText: 'Cancelled' }).waitFor();
	await visit.sees('Moka pot, 6 cups');
	await look('orders');
	const prices = await page.locator('.line .price').all();
	const boxes = await Promise.all(prices.map((price) => price.boundingBox()));
	const edges = new Set(boxes.map((box) => box && Math.round(box.x + box.width)));
	assert.equal(edges.size, 1, 'the prices stand in one column');
	await visit.link('Your wallet');
	await page.getByLabel('Gift card code').fill(code);
	await visit.press('Redeem');
	await visit.sees('This gift card does not exist, or was redeemed.');
	await look('wallet');
	await page.goto(`${shop.url}/no/such/page`);
	await visit.heading('Page not found');
	await look('unknown');
}
