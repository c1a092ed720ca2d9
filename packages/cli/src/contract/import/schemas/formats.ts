import { z } from 'zod';
import { type Check, matching } from './schema-node.ts';

const ofZod = {
	'z.uuid()': z.uuid(),
	'z.guid()': z.guid(),
	'z.uuidv4()': z.uuidv4(),
	'z.uuidv7()': z.uuidv7(),
	'z.email()': z.email(),
	'z.url()': z.url(),
	'z.iso.datetime()': z.iso.datetime(),
	'z.iso.datetime({ offset: true })': z.iso.datetime({ offset: true }),
	'z.iso.date()': z.iso.date(),
	'z.iso.duration()': z.iso.duration(),
	'z.ipv4()': z.ipv4(),
	'z.ipv6()': z.ipv6(),
	'z.base64()': z.base64(),
};

interface Format {
	readonly format?: unknown;
	readonly pattern?: unknown;
}

/** The formats of zod as JSON Schema describes them, by their source text. */
export const zodFormats: ReadonlyMap<string, Format> = new Map(
	Object.entries(ofZod).map(([source, schema]) => {
		const { format, pattern } = z.toJSONSchema(schema);
		return [source, { format, pattern }];
	}),
);

/** The formats of other documents that are checked in both directions. */
export const checkedFormats: ReadonlyMap<unknown, Format | undefined> = new Map([
	['uuid', zodFormats.get('z.guid()')],
	['date-time', zodFormats.get('z.iso.datetime({ offset: true })')],
	['date', zodFormats.get('z.iso.date()')],
	['ipv4', zodFormats.get('z.ipv4()')],
	['ipv6', zodFormats.get('z.ipv6()')],
	['byte', zodFormats.get('z.base64()')],
]);

const ofPattern = (pattern: RegExp): Check =>
	matching('format', { type: 'string', pattern: pattern.source });

/** The formats that are checked only in requests. Real APIs respond with URIs and email addresses that any check would reject. */
export const requestFormats: ReadonlyMap<unknown, Check> = new Map([
	['email', ofPattern(/^[^\s@]+@[^\s@]+$/)],
	['hostname', ofPattern(/^[\dA-Za-z-]{1,63}(?:\.[\dA-Za-z-]{1,63})*\.?$/)],
	[
		'time',
		ofPattern(/^(?:[01]\d|2[0-3]):[0-5]\d:(?:[0-5]\d|60)(?:\.\d+)?(?:[Zz]|[+-]\d\d:\d\d)?$/),
	],
	['duration', matching('format', { type: 'string', ...zodFormats.get('z.iso.duration()') })],
	['uri', { keyword: 'format', test: 'absoluteUri' }],
	['url', { keyword: 'format', test: 'absoluteUri' }],
]);
