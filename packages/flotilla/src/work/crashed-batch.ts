import { isFlotillaError } from '../errors/flotilla-error.ts';

/**
 * Interprets the error of an attempt at a batch, which the attempt log knows by its first item. After a crash, the
 * caller takes the items one at a time. So only the first crash is of unknown cause: further ones at the same
 * position are those of the first item.
 *
 * @returns What has crashed; `undefined` for any other error.
 */
export function crashedPart(error: unknown, size: number): 'some item' | 'first item' | undefined {
	if (!isFlotillaError(error, 'FLOTILLA_WORK_CRASHED')) return undefined;
	return size > 1 && error.details.crashes === 1 ? 'some item' : 'first item';
}
