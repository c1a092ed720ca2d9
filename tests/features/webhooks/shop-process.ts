// `node shop-process.ts DIRECTORY URL`: sends one message to the URL.
import { Webhooks } from '@flotilla/webhooks/contract';
import { run } from 'flotilla/run';
import { loopback } from './running-shop.ts';
import shop, { Orders, userOf } from './shop.ts';

const [dataDir = '', url = ''] = process.argv.slice(2);
const fleet = await run(shop, { dataDir, logLevel: 'error', settings: loopback });
await fleet.client(Webhooks, userOf('acme')).createEndpoint({ url });
await fleet.client(Orders, userOf('acme')).confirm({ id: '7' });
