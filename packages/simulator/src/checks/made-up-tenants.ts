import type { Recording } from '../recording/recording.ts';
import { type HandlerRun, jobKeyOf } from '../recording/records.ts';
import { tenantTablesOf } from '../recording/tenant-tables.ts';
import type { Suspicion } from './suspicion.ts';

/**
 * Whether a suspicion may only come from the tenants that a workload makes up. A `jobKey` belongs to a tenant, so a caller
 * of another one neither replaces nor cancels the job. In an app without tenants, every caller would.
 */
export function needsMadeUpTenants({ runs }: Suspicion, recording: Recording): boolean {
	const tenants = new Set(runs.map(({ principal }) => principal?.tenant));
	return tenants.size > 1 && runs.some(hasJobKey) && tenantTablesOf(recording).length === 0;
}

function hasJobKey({ cause }: HandlerRun): boolean {
	return cause !== undefined && jobKeyOf(cause) !== undefined;
}
