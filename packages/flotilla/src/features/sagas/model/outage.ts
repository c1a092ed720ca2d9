import { isDeclaredError } from '../../../contract/declared-error.ts';
import { errorTable, isErrorCode } from '../../../errors/error-table.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import { isOfOneItem } from '../../../errors/one-item.ts';

/** Where something is unavailable or busy: in the app, or in whatever else a step has asked. */
export type Outage = 'platform' | 'external';

const busyStatuses: readonly unknown[] = [408, 429, 499, 502, 503, 504];

/** The codes of Node's sockets and resolver, and of undici, which `fetch` uses. */
const networkCode =
	/^(?:ECONNREFUSED|ECONNRESET|ECONNABORTED|ETIMEDOUT|EPIPE|E(?:HOST|NET)(?:UNREACH|DOWN)|ENOTFOUND|EAI_AGAIN|UND_ERR_(?:SOCKET|\w+_TIMEOUT))$/;

const causesMax = 5;

/** Whether an error says that a server is unavailable or busy, rather than that the code is wrong. */
export function outageOf(error: unknown): Outage | undefined {
	if (isDeclaredError(error)) return undefined;
	if (isFlotillaError(error)) {
		if (isOfOneItem(error)) return undefined;
		if (error.details.isStepTimeout === true) return 'external';
		if (error.code === 'FLOTILLA_EXTERNAL_FAILED') return 'external';
		const isBusy = isErrorCode(error.code) && busyStatuses.includes(errorTable[error.code].status);
		if (isBusy) return 'platform';
	}
	let cause = error;
	for (let depth = 0; depth < causesMax && typeof cause === 'object' && cause !== null; depth++) {
		if (isUnreachable(cause as Record<string, unknown>)) return 'external';
		cause = (cause as Error).cause;
	}
	return undefined;
}

/** Most HTTP clients put the status of a response into one of these members. */
function isUnreachable({ name, code, status, statusCode }: Record<string, unknown>): boolean {
	if (name === 'TimeoutError' || (typeof code === 'string' && networkCode.test(code))) return true;
	return busyStatuses.includes(status) || busyStatuses.includes(statusCode);
}
