import type { Failure } from '../kernel/assertions.ts';
import { readsTenant } from '../recording/reads-tenant.ts';
import type { Recording } from '../recording/recording.ts';
import { type HandlerRun, hasCommitted, jobKeyOf } from '../recording/records.ts';
import { tenantTablesOf } from '../recording/statements/tenant-tables.ts';
import type { Suspicion } from './suspicion.ts';

/**
 * Whether a suspicion needs a job that has only run because of the tenants that a workload makes up. A `jobKey` belongs to
 * a tenant, so a caller of another one neither replaces nor cancels the job. In an app without tenants, every caller would.
 */
export function needsMadeUpTenants(
	{ runs }: Pick<Suspicion, 'runs'>,
	recording: Recording,
): boolean {
	return (
		runs.some((run) => wasMissedByOtherTenant(run, recording)) &&
		!readsTenant(recording.sources) &&
		tenantTablesOf(recording).length === 0
	);
}

/** A violation is never dropped, because the job may have had no part in it. */
export function withTenantRemedy(failure: Failure, recording: Recording): Failure {
	const isViolation = failure.kind === 'always' || failure.kind === 'eventually';
	if (!isViolation || !needsMadeUpTenants({ runs: recording.runs }, recording)) return failure;
	const remedy =
		'The callers were in two tenants, so one could not replace or cancel a job of the other. If the app has no tenants, pass `principals` without one to `runWorkload`.';
	return { ...failure, message: `${failure.message}\n${remedy}` };
}

/** Whether a run is a job that a handler of another tenant has tried to replace or to cancel while it waited. */
function wasMissedByOtherTenant({ cause, startMs }: HandlerRun, recording: Recording): boolean {
	const jobKey = cause && jobKeyOf(cause);
	if (cause === undefined || jobKey === undefined) return false;
	const namesJob = ({ actions, cancelledJobs = [] }: HandlerRun): boolean =>
		[...actions, ...cancelledJobs].some(
			(one) =>
				one.target === cause.target &&
				jobKeyOf(one) === jobKey &&
				one.order > cause.order &&
				one.atMs <= startMs,
		);
	return recording.runs.some(
		(run) =>
			run.principal?.tenant !== cause.run.principal?.tenant && hasCommitted(run) && namesJob(run),
	);
}
