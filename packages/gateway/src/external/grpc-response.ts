import { type GrpcStatus, statusCodes } from '@flotilla/http/grpc';
import { decodeMessage } from '@flotilla/http/protobuf';
import { DeclaredError, FlotillaError } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { type SchemaMessage, unwrapped } from '../grpc/contract-messages.ts';
import type { MethodTypes } from '../grpc/grpc-service.ts';
import { errorInfo } from '../grpc/problem-status.ts';
import { externalError, unreadableResponse } from './failures.ts';

/** The depth is that of other readers. Two bytes can make a message with all its defaults, so their number is limited too. */
const decoding = { depth: 100, messages: 1_000_000 };

/** The statuses after which the request may have taken effect, and a retry may succeed. A response can exhaust a resource too. */
const failures: readonly string[] = [
	'cancelled',
	'unknown',
	'resourceExhausted',
	'aborted',
	'internal',
	'unavailable',
	'dataLoss',
];

export function decoded(operation: Operation, message: SchemaMessage, bytes: Uint8Array): unknown {
	try {
		return unwrapped(message, decodeMessage(message.type, bytes, decoding));
	} catch (cause) {
		throw unreadableResponse(operation, `is not a valid ${message.type.name}`, cause);
	}
}

/** The declared error that a status stands for, or else an error of the platform. */
export function errorOf(method: MethodTypes, status: GrpcStatus): Error {
	const { operation, statuses } = method;
	const { code, message, retryAfterMs } = status;
	const [name = 'unknown'] = Object.entries(statusCodes).find(([, one]) => one === code) ?? [];
	const declared = declaredInDetails(method, status);
	if (declared !== undefined) return declared;
	if (statuses.has(name)) return new DeclaredError(operation.address, name, { message });
	if (name === 'deadlineExceeded') {
		return new FlotillaError(
			'FLOTILLA_DEADLINE_EXCEEDED',
			`${operation.address} got the status ${name}.`,
			{ effect: 'unknown' },
		);
	}
	const isRetried = failures.includes(name) && retryAfterMs !== Infinity;
	const response = { status: name, body: message, isUncertain: failures.includes(name) };
	return externalError(
		operation,
		isRetried ? { ...response, kind: 'failed', retryAfterMs } : { ...response, kind: 'rejected' },
	);
}

/** Another Flotilla app sends the code of a declared error, and then its data. */
function declaredInDetails(
	{ operation, errors }: MethodTypes,
	{ details = [] }: GrpcStatus,
): DeclaredError | undefined {
	const [info, data] = details;
	if (info?.type !== errorInfo.name || data === undefined) return undefined;
	const { reason = '' } = decoded(operation, { type: errorInfo, isWrapped: false }, info.value) as {
		readonly reason?: string;
	};
	const message = errors.get(reason);
	return (
		message && new DeclaredError(operation.address, reason, decoded(operation, message, data.value))
	);
}
