import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { AnyAggregate } from '../../service/service.ts';
import type { Model } from './fold.ts';

/** The hidden member of a handle `t` with the repositories of its service, by aggregate. */
export const repositoriesMember = '~repositories';

export function modelOf(made: AnyAggregate): Model {
	return (made as AnyAggregate & { readonly '~model': Model })['~model'];
}

export function throwInvalidAggregate(name: string, reason: string): never {
	throw new FlotillaError(
		'FLOTILLA_SERVICE_INVALID',
		`The aggregate '${name}' is invalid: ${reason}.`,
	);
}
