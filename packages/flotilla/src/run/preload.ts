/** Loads the parts that most starts load on demand, for a process that has time before its start. */
export async function preloadRuntime(): Promise<void> {
	await import('../call/admission/call-admission.ts');
	await import('../features/jobs/runner/dispatcher.ts');
	await import('../features/sagas/runner/service-sagas.ts');
	await import('../node/zod-compiler.ts');
	await import('./migrate-at-start.ts');
}
