import { z } from 'zod';
import type { wrappedScalars } from './annotations.ts';

function typed<S extends z.ZodType>(type: string, schema: S): S {
	return schema.meta({ 'x-protobuf-type': type });
}

/** The values of an integer type of Protocol Buffers as decimal strings. */
export function decimal(type: string): z.ZodString {
	const bits = type.endsWith('64') ? 64 : 32;
	const isUnsigned = /^(?:uint|fixed)/.test(type);
	const truncated = isUnsigned ? BigInt.asUintN : BigInt.asIntN;
	const pattern = isUnsigned ? /^(?:0|[1-9]\d{0,19})$/ : /^(?:0|-?[1-9]\d{0,18})$/;
	return z
		.string()
		.regex(pattern, { abort: true, error: `Expected ${type} in decimal digits` })
		.refine(
			(text) => truncated(bits, BigInt(text)) === BigInt(text),
			`Out of the range of ${type}`,
		);
}

function long(type: string): z.ZodString {
	return typed(type, decimal(type));
}

/** A number from 0 to 2^32 - 1. For `int32`, `double`, `string` and `bool`, use the schemas of zod. */
export const uint32: z.ZodNumber = typed('uint32', z.uint32());
/** A number from 0 to 2^32 - 1. */
export const fixed32: z.ZodNumber = typed('fixed32', z.uint32());
/** A number from -2^31 to 2^31 - 1. */
export const sint32: z.ZodNumber = typed('sint32', z.int32());
/** A number from -2^31 to 2^31 - 1. */
export const sfixed32: z.ZodNumber = typed('sfixed32', z.int32());
/** A finite number, which is rounded to 32 bits when it is sent. */
export const float: z.ZodNumber = typed('float', z.float32());
/** A decimal string from -2^63 to 2^63 - 1. */
export const int64: z.ZodString = long('int64');
/** A decimal string from -2^63 to 2^63 - 1. */
export const sint64: z.ZodString = long('sint64');
/** A decimal string from -2^63 to 2^63 - 1. */
export const sfixed64: z.ZodString = long('sfixed64');
/** A decimal string from 0 to 2^64 - 1. */
export const uint64: z.ZodString = long('uint64');
/** A decimal string from 0 to 2^64 - 1. */
export const fixed64: z.ZodString = long('fixed64');
/** A string in base64. */
export const bytes: z.ZodBase64 = typed('bytes', z.base64());

const FIRST_MS = -62_135_596_800_000;
const LAST_MS = 253_402_300_799_999;
const DURATION_SECONDS_MAX = 315_576_000_000;

/** A time in the years 1 to 9999, with up to nine decimals: `2026-12-01T09:30:00.123Z`. */
export const timestamp: z.ZodISODateTime = typed(
	'google.protobuf.Timestamp',
	z.iso.datetime({ offset: true }).refine((text) => {
		const ms = Date.parse(text);
		return ms >= FIRST_MS && ms <= LAST_MS && /T..:..:..(?:\.\d{1,9})?[Z+-]/.test(text);
	}, 'Expected a time in the years 1 to 9999, with seconds and at most nine decimals'),
);

/** Seconds with up to nine decimals: `1.5s`. */
export const duration: z.ZodString = typed(
	'google.protobuf.Duration',
	z
		.string()
		.regex(/^-?\d{1,12}(?:\.\d{1,9})?s$/, { abort: true, error: "Expected seconds such as '1.5s'" })
		.refine(
			(text) => Math.abs(Number.parseInt(text, 10)) <= DURATION_SECONDS_MAX,
			'Longer than 10,000 years',
		),
);

/** Any JSON object. For `google.protobuf.Value`, use `z.unknown()`. */
export const struct: z.ZodRecord<z.ZodString, z.ZodUnknown> = typed(
	'google.protobuf.Struct',
	z.record(z.string(), z.unknown()),
);
/** Any JSON array. */
export const listValue: z.ZodArray<z.ZodUnknown> = typed(
	'google.protobuf.ListValue',
	z.array(z.unknown()),
);
/** The value `null`. */
export const nullValue: z.ZodNull = typed('google.protobuf.NullValue', z.null());

/** A scalar that travels in a wrapper message: `wrapper('StringValue', z.string())`. */
export function wrapper<S extends z.ZodType>(name: keyof typeof wrappedScalars, scalar: S): S {
	return typed(`google.protobuf.${name}`, scalar);
}
