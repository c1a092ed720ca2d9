import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import type { App } from 'flotilla';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import { files, type Place } from '../../upgrades/released/frozen-data.ts';
import { Archive, Office } from './testing-office.ts';

export function runAt(
	{ directory, url }: Place,
	app: App,
	options: Partial<RunOptions> = {},
): Promise<Fleet> {
	return run(app, {
		dataDir: join(directory, files.data),
		logLevel: 'error',
		...(url && { databases: postgres({ url, layout: 'schema' }) }),
		...options,
	});
}

/** All tenants have the same user. Without a tenant the caller is a guest, as a webhook is. */
export const officeFor = (fleet: Fleet, tenant?: string) =>
	fleet.client(
		Office,
		tenant === undefined
			? {}
			: { principal: { issuer: 'test', subject: 'ada', tenant, scopes: [] } },
	);

/** Waits until the archive has these entries, and returns all. */
export async function filed(fleet: Fleet, ...wanted: readonly string[]): Promise<string[]> {
	for (const timeout = AbortSignal.timeout(20_000); ; await sleep(10)) {
		const found = await fleet.client(Archive).list();
		if (wanted.every((one) => found.includes(one))) return found;
		assert.ok(!timeout.aborted, `The archive has [${found}], and not all of [${wanted}].`);
	}
}

/** Matches the failure of a handler that has not caught this error. */
export const causedBy = (code: string) => (error: Error) => {
	assert.equal(Object(error.cause).code, code);
	return true;
};

export const tenantRequired = causedBy('FLOTILLA_TENANT_REQUIRED');
