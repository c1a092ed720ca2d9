import { unescape as percentDecoded } from 'node:querystring';
import { decodeMessage } from '../protobuf/decode.ts';
import { encodeMessage } from '../protobuf/encode.ts';
import { messageType } from '../protobuf/message-type.ts';
import { grpcLimits } from './limits.ts';

/** The gRPC status codes. */
export const statusCodes = {
	ok: 0,
	cancelled: 1,
	unknown: 2,
	invalidArgument: 3,
	deadlineExceeded: 4,
	notFound: 5,
	alreadyExists: 6,
	permissionDenied: 7,
	resourceExhausted: 8,
	failedPrecondition: 9,
	aborted: 10,
	outOfRange: 11,
	unimplemented: 12,
	internal: 13,
	unavailable: 14,
	dataLoss: 15,
	unauthenticated: 16,
} as const;

const ofHttp: Readonly<Record<number, number>> = {
	400: statusCodes.invalidArgument,
	401: statusCodes.unauthenticated,
	403: statusCodes.permissionDenied,
	404: statusCodes.notFound,
	405: statusCodes.unimplemented,
	408: statusCodes.deadlineExceeded,
	409: statusCodes.aborted,
	410: statusCodes.notFound,
	413: statusCodes.resourceExhausted,
	415: statusCodes.unimplemented,
	422: statusCodes.invalidArgument,
	429: statusCodes.resourceExhausted,
	431: statusCodes.resourceExhausted,
	500: statusCodes.internal,
	501: statusCodes.unimplemented,
	502: statusCodes.unavailable,
	503: statusCodes.unavailable,
	504: statusCodes.deadlineExceeded,
};

/** The gRPC status code for the HTTP status of an error. */
export function statusCodeOf(httpStatus: number): number {
	const other = httpStatus < 500 ? statusCodes.failedPrecondition : statusCodes.unknown;
	return ofHttp[httpStatus] ?? other;
}

/** The error of a call. */
export interface GrpcStatus {
	readonly code: number;
	readonly message: string;
	/** How long the client should wait before it retries. */
	readonly retryAfterMs?: number | undefined;
	/** Encoded messages with the full names of their types, the most important first. */
	readonly details?: readonly Detail[];
}

interface Detail {
	readonly type: string;
	readonly value: Uint8Array;
}

/** Whether a response can carry all these details. */
export function fitsTrailers(details: readonly Detail[]): boolean {
	const bytes = details.reduce((sum, { type, value }) => sum + type.length + value.length, 0);
	return bytes <= grpcLimits.errorDetailsBytes;
}

const any = messageType('google.protobuf.Any', { 1: ['typeUrl', 'string'], 2: ['value', 'bytes'] });
const status = messageType('google.rpc.Status', {
	1: ['code', 'int32'],
	2: ['message', 'string'],
	3: ['details', any, 'list'],
});

/** The trailers of a response; without a status, it has succeeded. */
export function trailersOf(given?: GrpcStatus): Readonly<Record<string, string>> {
	if (given === undefined) return { 'grpc-status': String(statusCodes.ok) };
	const { code, retryAfterMs } = given;
	const message = Buffer.from(given.message).toString('utf8', 0, grpcLimits.errorMessageBytes);
	const fitting = [...(given.details ?? [])];
	while (!fitsTrailers(fitting)) fitting.pop();
	const details = fitting.map(({ type, value }) => ({
		typeUrl: `type.googleapis.com/${type}`,
		value,
	}));
	const bytes = encodeMessage(status, { code, message, details });
	return {
		'grpc-status': String(code),
		'grpc-message': percentEncoded(message),
		'grpc-status-details-bin': Buffer.from(bytes).toString('base64'),
		...(retryAfterMs !== undefined && {
			'grpc-retry-pushback-ms': String(Math.ceil(retryAfterMs)),
		}),
	};
}

/** Reads the status of a response; `undefined` if the headers have none. Leaves out details that cannot be decoded. */
export function statusIn(headers: Readonly<Record<string, unknown>>): GrpcStatus | undefined {
	const {
		'grpc-status': code,
		'grpc-message': message = '',
		'grpc-retry-pushback-ms': pushback,
	} = headers;
	if (!/^\d{1,2}$/.test(String(code))) return undefined;
	return {
		code: Number(code),
		message: percentDecoded(String(message)),
		// Any other value than a delay means that the client must not retry.
		retryAfterMs:
			pushback === undefined ? undefined : Number(pushback) >= 0 ? Number(pushback) : Infinity,
		details: detailsIn(Buffer.from(String(headers['grpc-status-details-bin'] ?? ''), 'base64')),
	};
}

function detailsIn(bytes: Uint8Array): readonly Detail[] {
	try {
		const { details } = decodeMessage(status, bytes, { depth: 2 }) as {
			readonly details: readonly { readonly typeUrl?: string; readonly value?: Uint8Array }[];
		};
		return details.map(({ typeUrl = '', value = new Uint8Array() }) => ({
			type: typeUrl.slice(typeUrl.lastIndexOf('/') + 1),
			value,
		}));
	} catch {
		return [];
	}
}

/** Percent-encodes UTF-8, except printable ASCII. */
function percentEncoded(text: string): string {
	return text.replaceAll(/[^ -$&-~]+/gu, (part) =>
		Buffer.from(part).reduce((all, byte) => `${all}%${byte.toString(16).padStart(2, '0')}`, ''),
	);
}
