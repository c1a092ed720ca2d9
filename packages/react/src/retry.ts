import { environmentManager } from '@tanstack/react-query';
import { isTemporary } from 'flotilla/internal/client';

const RETRIES_MAX = 3;

/** TanStack's option `retry`. Its default would also repeat a rejection, and show it only seconds later. */
export function retry(failures: number, error: unknown): boolean {
	return failures < RETRIES_MAX && isTemporary(error) && !environmentManager.isServer();
}
