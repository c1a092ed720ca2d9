import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Peer } from '../transport/incoming-request.ts';
import type { App } from './app.ts';

/**
 * In a mesh, rejects queries about the transactions and sagas of a service from a process that cannot take part in
 * them. The code decides that, not the policy: a withdrawn rule must not leave a prepared transaction without its outcome.
 *
 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`
 */
export function checkNeeded({ certified }: Peer, app: App, service: string): void {
	if (certified === undefined) return;
	const reached = new Set([service]);
	for (const name of reached) {
		if (certified.services.includes(name)) return;
		const { needs = {} } = app.services.find(({ contract }) => contract.name === name) ?? {};
		for (const need of Object.values(needs)) reached.add(need.name);
	}
	const message = `${certified.uri} runs no service that '${service}' needs, so it may not ask about its work.`;
	throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
}
