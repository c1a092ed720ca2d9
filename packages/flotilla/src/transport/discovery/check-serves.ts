import { FlotillaError } from '../../errors/flotilla-error.ts';
import { serviceName } from '../../host/registry.ts';
import type { Peer } from '../incoming-request.ts';
import { type Mesh, ofEvents } from '../mesh.ts';

/**
 * Rejects an action that is reserved for instances of a service. Any version of the service counts: after an update, a
 * newer one delivers the events that an older one has emitted.
 *
 * @param service Its name without a version.
 * @param action Completes the message: "so it may not …".
 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`
 */
export function checkServes({ instance, serves }: Peer, service: string, action: string): void {
	if (serves.some((one) => serviceName(one) === service)) return;
	const message = `The instance '${instance}' does not run '${service}', so it may not ${action}.`;
	throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
}

/**
 * Denies a reader of events that no rule of the mesh allows.
 *
 * @param emitter The address of the service, or of one of its events.
 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`
 */
export function checkReads(mesh: Mesh | undefined, reader: string, emitter: string): void {
	const rejection = mesh?.denial(serviceName(reader), serviceName(emitter), ofEvents);
	if (rejection !== undefined) throw rejection;
}
