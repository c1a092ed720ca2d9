import { randomUUID } from 'node:crypto';
import { startCluster } from './cluster.ts';
import { onCompose } from './compose.ts';
import { chargedOrders, startDatabase } from './database.ts';
import { changedShop, SHOP_CONFIG } from './images.ts';
import {
	awaitRotation,
	checkConsole,
	deletePod,
	deploy,
	killPod,
	meshCommand,
	rollOut,
	scale,
} from './operator.ts';
import type { Site } from './shell.ts';
import { Shopper } from './shopper.ts';

export const PARTS: ReadonlyMap<string, (site: Site) => Promise<void>> = new Map([
	['postgres', onPostgres],
	['replicated', onReplicatedDatabases],
	['compose', onCompose],
]);

async function onPostgres(site: Site): Promise<void> {
	const [database] = await Promise.all([startDatabase(site), startCluster(site)]);
	const secrets = { FLOTILLA_DATABASE: database, FLOTILLA_ADMIN_TOKEN: randomUUID() };
	const shopper = await Shopper.at(await deploy(SHOP_CONFIG, 'postgres', secrets));
	// KEDA would set this minimum.
	await scale({ back: 2 });
	await shopper.during('roll out', () => rollOut('2'));
	await checkConsole();
	await shopper.during('roll out a bad migration', () => rollOut('bad-migration', '2'));
	await shopper.during('roll out a version that crashes', () => rollOut('bad-start', '2'));
	await shopper.during('roll back', () => rollOut('1'));
	await shopper.during('delete the control plane', () => deletePod('mesh'));
	// A rotation takes minutes, during which pods come and go.
	const { authorities } = await meshCommand('rotate');
	await shopper.during('scale up', () => scale({ orders: 3, gateway: 3 }));
	await shopper.during('scale down', () => scale({ orders: 2, gateway: 2 }));
	const groups = ['gateway', 'orders', 'back', 'visits'];
	await shopper.during('delete pods', () => Promise.all(groups.map(deletePod)));
	await shopper.during('kill pods', () => Promise.all(groups.map(killPod)), { mayFail: true });
	await shopper.during('rotate the authority', () => awaitRotation(authorities[1]?.id));
	await shopper.during('join under the new authority', () => deletePod('orders'));
	await shopper.checkOrders(chargedOrders);
}

async function onReplicatedDatabases(site: Site): Promise<void> {
	await startCluster(site);
	// Only `deploy` reads `processes`, so the images stay the same.
	const config = changedShop(`${site.directory}/shop`, '{ ...config, app, processes: undefined }');
	const secrets = { FLOTILLA_ADMIN_TOKEN: randomUUID() };
	const shopper = await Shopper.at(await deploy(config, 'replicated', secrets));
	await shopper.during('roll out', () => rollOut('2'));
	await shopper.during('roll out a bad migration', () => rollOut('bad-migration', '2'));
	await shopper.during('roll back', () => rollOut('1'));
	await shopper.during('delete a member', () => deletePod('app'));
	await shopper.during('kill a member', () => killPod('app'), { mayFail: true });
	await shopper.checkOrders();
	await checkConsole();
}
