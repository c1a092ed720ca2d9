import type { App } from 'flotilla';

/** Says why a machine has rejected its settings, and what to do. */
export function invalidSettingsText({ services }: App, machine: string, error: Error): string {
	// Each member needs its own name and key, but a simulation gives all the same settings.
	const replicated = services.find(({ isMachine }) => isMachine);
	if (replicated !== undefined)
		return `'${replicated.contract.name}' is a replicatedStateMachine(), which cannot be simulated. Simulate an app without it.\n${machine} did not start: ${error.message}`;
	const remedy =
		'A simulation reads no environment variables. Give it `settings`: in its options, or without a scenario in flotilla.config.ts.';
	return `${machine} (${error.message}) did not start\n${remedy}`;
}
