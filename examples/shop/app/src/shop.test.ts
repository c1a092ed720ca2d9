import { test } from 'node:test';
import { orderScenarios } from './order-scenarios.ts';
import { openTestShop } from './testing-shop.ts';
import { userScenarios } from './user-scenarios.ts';
import { walletScenarios } from './wallet-scenarios.ts';

for (const [promise, check] of Object.entries({
	...userScenarios,
	...orderScenarios,
	...walletScenarios,
})) {
	test(`${promise} (SQLite)`, async () => {
		// Runs every transaction twice, because the result must not depend on retries.
		await using shop = await openTestShop({ rerunTransactions: 1 });
		await check(shop);
	});
}
