import { webhooks } from '@flotilla/webhooks';
import { app } from 'flotilla';
import { byTenant } from 'flotilla/shards';
import { orders } from './shop.ts';

export default app('shop', [orders, webhooks({ sharded: byTenant(), deliveriesPerEndpoint: 5 })]);
