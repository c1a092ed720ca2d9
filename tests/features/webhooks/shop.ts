import { webhooks } from '@flotilla/webhooks';
import { Webhooks } from '@flotilla/webhooks/contract';
import { app, contract, type Principal, service } from 'flotilla';
import { z } from 'zod';

const Order = z.object({ id: z.string(), fails: z.boolean().default(false) });
export const Orders = contract('orders', {
	version: 1,
	commands: { confirm: { input: Order, errors: { declined: z.object({}) } } },
});

const sql = 'create table disabled (tenant text not null, reason text not null)';
const options = { needs: { webhooks: Webhooks }, migrations: [{ name: '0001', sql }] };

export const orders = service(Orders, options, ({ tx, currentTenant }) => ({
	commands: {
		confirm: ({ id, fails }, { errors }) =>
			tx((t) => {
				t.enqueue.webhooks.send({ type: 'order.confirmed', data: { id } });
				if (fails) throw errors.declined({});
			}),
	},
	on: {
		webhooks: {
			endpointDisabled: ({ reason }, { t }) =>
				t.run`insert into disabled values (${currentTenant()}, ${reason})`,
		},
	},
}));

export function userOf(tenant: string): { readonly principal: Principal } {
	return { principal: { issuer: 'test', subject: 'ada', tenant, scopes: ['webhooks'] } };
}

export default app('shop', [orders, webhooks()]);
