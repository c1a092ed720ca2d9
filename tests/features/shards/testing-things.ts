// A sharded service with any tables, whose one command runs any statements.

import { app, contract, service } from 'flotilla';
import type { Fleet } from 'flotilla/run';
import { type ByTenantOptions, byTenant } from 'flotilla/shards';
import { z } from 'zod';
import { callerOf } from './testing-bank.ts';

export const Things = contract('things', {
	version: 1,
	commands: { run: { input: z.object({ statement: z.string() }), auth: 'user' } },
});

/** @param sql One text for each migration. */
export function thingsService(sql: string | readonly string[], options?: ByTenantOptions) {
	const migrations = [sql]
		.flat()
		.map((postgres, index) => ({ name: `000${index + 1}`, sql: { sqlite: '', postgres } }));
	return service(Things, { migrations, sharded: byTenant(options) }, ({ tx }) => ({
		commands: {
			run: ({ statement }) =>
				tx(async (t) => {
					for (const one of statement.split(';')) await t.query(one);
				}),
		},
	}));
}

export function things(sql: string | readonly string[], options?: ByTenantOptions) {
	return app('things', [thingsService(sql, options)]);
}

export function runAs(fleet: Fleet | undefined, tenant: string, statement: string) {
	return (fleet as Fleet).client(Things, callerOf(tenant)).run({ statement });
}
