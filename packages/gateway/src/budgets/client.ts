import type { Client } from '@flotilla/http';
import type { Principal } from 'flotilla';
import { identityOf } from 'flotilla/internal';

/** The names under which the budgets charge a request. */
export function clientOf(address: string, principal: Principal | undefined): Client {
	return { address, principal: principal && identityOf(principal), tenant: principal?.tenant };
}
