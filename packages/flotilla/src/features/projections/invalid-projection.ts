import { FlotillaError } from '../../errors/flotilla-error.ts';

export function throwInvalidProjection(name: string, reason: string): never {
	const message = `The projection '${name}' is invalid: ${reason}.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}
