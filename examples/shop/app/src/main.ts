import { main } from 'flotilla/run';
import { greeting } from './greeting.ts';
import { parseArguments } from './settings.ts';
import { openShop } from './start.ts';

await main(async (process) => {
	const { settings, sources } = parseArguments(process.arguments);
	const shop = await openShop(settings, sources);
	process.print(greeting(shop));
	return shop;
});
