import type { FlotillaError } from './flotilla-error.ts';

/**
 * Whether a limit of one saga or one CRDT value was reached. Despite its status of 503 that is no outage: other
 * work would succeed, and waiting may never help.
 */
export function isOfOneItem({ details }: FlotillaError): boolean {
	return details.isOfOneItem === true;
}
