import { FlotillaError } from 'flotilla';
import { malformed } from '../rejections.ts';

const unitsMs: Readonly<Record<string, number>> = {
	H: 3_600_000,
	M: 60_000,
	S: 1_000,
	m: 1,
	u: 0.001,
	n: 0.000_001,
};

/**
 * The milliseconds in a header `grpc-timeout`, such as `5S`.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`; `FLOTILLA_DEADLINE_EXCEEDED`: it has passed already.
 */
export function grpcTimeoutMs(header: string | undefined): number | undefined {
	if (header === undefined) return undefined;
	const [, count, unit = ''] = /^(\d{1,8})([HMSmun])$/.exec(header) ?? [];
	if (count === undefined) malformed('The header grpc-timeout is invalid.');
	return unexpired(Math.ceil(Number(count) * (unitsMs[unit] ?? 0)));
}

/** The same for the header `connect-timeout-ms`. */
export function connectTimeoutMs(header: string | undefined): number | undefined {
	if (header === undefined) return undefined;
	if (/^\d{1,10}$/.test(header)) return unexpired(Number(header));
	malformed('The header connect-timeout-ms is invalid.');
}

function unexpired(timeoutMs: number): number {
	if (timeoutMs > 0) return timeoutMs;
	const message = 'The request allows no time.';
	throw new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', message, { effect: 'none' });
}
