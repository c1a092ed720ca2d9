import { fitsTrailers, type GrpcStatus, statusCodeOf, statusCodes } from '@flotilla/http/grpc';
import { encodeMessage, type MessageType, messageType } from '@flotilla/http/protobuf';
import type { Problem } from '../problem.ts';

/** Names the code and the effect of an error. */
export const errorInfo: MessageType = messageType('google.rpc.ErrorInfo', {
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
		while (violations.length > 1 && !fitsTrailers([...details, packed()])) {
			violations.length = Math.floor(violations.length / 2);
		}
		details.push(packed());
	}
	const isOverloaded = code === 'FLOTILLA_OVERLOADED';
	const statusCode = isOverloaded ? statusCodes.resourceExhausted : statusCodeOf(httpStatus);
	return { code: statusCode, message: detail, details, retryAfterMs };
}

/** The HTTP statuses of Connect, at the index of their codes. */
const connectStatuses = [
	200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
];

/** @see https://connectrpc.com/docs/protocol#error-end-stream */
export function connectErrorOf({ code, message, details = [] }: GrpcStatus): {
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
