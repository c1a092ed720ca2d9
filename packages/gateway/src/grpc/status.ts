import { fixedLimits } from '../limits.ts';
import type { Problem } from '../problem.ts';
import { encodeMessage } from './encode.ts';
import { type MessageType, messageType } from './message-type.ts';

/** The codes of gRPC that the gateway answers with. */
export const statusCodes = {
	ok: 0,
	unknown: 2,
	invalidArgument: 3,
	deadlineExceeded: 4,
	notFound: 5,
	permissionDenied: 7,
	resourceExhausted: 8,
	failedPrecondition: 9,
	aborted: 10,
	unimplemented: 12,
	internal: 13,
	unavailable: 14,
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

const any = messageType('google.protobuf.Any', { 1: ['typeUrl', 'string'], 2: ['value', 'bytes'] });
const status = messageType('google.rpc.Status', {
	1: ['code', 'int32'],
	2: ['message', 'string'],
	3: ['details', any, 'list'],
});
const errorInfo = messageType('google.rpc.ErrorInfo', {
	1: ['reason', 'string'],
	2: ['domain', 'string'],
	3: ['metadata', 'string', 'map'],
});
const badRequest = messageType('google.rpc.BadRequest', {
	1: [
		'fieldViolations',
		messageType('google.rpc.BadRequest.FieldViolation', {
			1: ['field', 'string'],
			2: ['description', 'string'],
		}),
		'list',
	],
});

/** A problem as clients of gRPC know it. */
export interface GrpcStatus {
	readonly code: number;
	readonly message: string;
	/** The time until a rate allows the call. */
	readonly retryAfterMs: number | undefined;
	/** Messages for programs. */
	readonly details: readonly { readonly type: string; readonly value: Uint8Array }[];
}

/** @param data The data of a declared error as a message. */
export function statusOf(
	{ status: httpStatus, detail, code, effect, requestId, errors }: Problem,
	data: { readonly type: MessageType; readonly value: unknown } | undefined,
	retryAfterMs: number | undefined,
): GrpcStatus {
	const pack = (type: MessageType, value: unknown) => ({
		type: type.name,
		value: encodeMessage(type, value),
	});
	const details = [
		pack(errorInfo, { reason: code, domain: 'flotilla', metadata: { effect, requestId } }),
	];
	try {
		if (data !== undefined) details.push(pack(data.type, data.value));
	} catch {
		// An idempotency record may keep data of an older contract. The code of the error still counts.
	}
	if (errors !== undefined) {
		const violations = errors.map(({ path, message }) => ({ field: path, description: message }));
		const packed = () => pack(badRequest, { fieldViolations: violations });
		while (
			violations.length > 1 &&
			bytesOf([...details, packed()]) > fixedLimits.grpcErrorDetailsBytes
		) {
			violations.length = Math.floor(violations.length / 2);
		}
		details.push(packed());
	}
	const other = httpStatus < 500 ? statusCodes.failedPrecondition : statusCodes.unknown;
	return { code: ofHttp[httpStatus] ?? other, message: detail, details, retryAfterMs };
}

function bytesOf(details: GrpcStatus['details']): number {
	return details.reduce((sum, { type, value }) => sum + type.length + value.length, 0);
}

/** The HTTP statuses of Connect, at the index of their codes. */
const connectStatuses = [
	200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
];

/** @see https://connectrpc.com/docs/protocol#error-end-stream */
export function connectErrorOf({ code, message, details }: GrpcStatus): {
	readonly httpStatus: number;
	readonly body: unknown;
} {
	const encoded = details.map(({ type, value }) => ({
		type,
		value: Buffer.from(value).toString('base64').replace(/=+$/, ''),
	}));
	return {
		httpStatus: connectStatuses[code] ?? 500,
		body: { code: connectCode(code), message, details: encoded },
	};
}

/** The name of a code in Connect: `not_found`. */
function connectCode(code: number): string {
	const [name = 'unknown'] = Object.entries(statusCodes).find(([, one]) => one === code) ?? [];
	return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** The trailers of a response; without a status, it has succeeded. */
export function trailersOf(given?: GrpcStatus): Readonly<Record<string, string>> {
	if (given === undefined) return { 'grpc-status': String(statusCodes.ok) };
	const { code, retryAfterMs } = given;
	const message = Buffer.from(given.message).toString('utf8', 0, fixedLimits.grpcErrorTextBytes);
	const fitting = [...given.details];
	while (bytesOf(fitting) > fixedLimits.grpcErrorDetailsBytes) fitting.pop();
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

/** Text in a header of gRPC: percent-encoded UTF-8, where printable ASCII stays. */
function percentEncoded(text: string): string {
	return text.replaceAll(/[^ -$&-~]+/gu, (part) =>
		Buffer.from(part).reduce((all, byte) => `${all}%${byte.toString(16).padStart(2, '0')}`, ''),
	);
}
