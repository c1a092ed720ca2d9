import type { Bound } from '@flotilla/http';
import { type JsonSchema, resolveReference } from 'flotilla/internal';
import type { GatewayLimits } from './limits.ts';
import type { AnyContext } from './request-context.ts';

/** The size of a JSON body. */
interface BodySize {
	readonly bytes: number;
	/** The fields of all objects and the items of all arrays. */
	readonly entries: number;
	/** The nesting depth of objects and arrays. */
	readonly depth: number;
}

/** Allowances for invalid input, so that small mistakes get a list of issues instead of a size error. */
const spare: BodySize = { bytes: 4_096, entries: 100, depth: 4 };

/** The largest body that is accepted, and what sets each of its bounds. */
export type BodyBounds = { readonly [Measure in keyof BodySize]: Bound };

/** Something that differs between requests without credentials and those with them. */
export interface BySender<T> {
	readonly guest: T;
	readonly known: T;
}

/** The part for the sender of a request. Its credentials must have been checked. */
export function ofSender<T>(parts: BySender<T>, { admission, payer }: AnyContext): T {
	// A token that has just expired has no payer, and its request may be the retry of a large command.
	return (admission?.principal ?? payer) === undefined ? parts.guest : parts.known;
}

/** The bound that a limit of the gateway sets. */
export function boundOf(limits: GatewayLimits, name: keyof GatewayLimits): Bound {
	const senders = name.startsWith('guest') ? ' for requests without credentials' : '';
	const setBy = `limit '${name}'${senders}; set \`limits.${name}\` in the server's configuration`;
	return { max: limits[name], setBy };
}

/** Returns the first of two equal bounds. */
export function tighter(one: Bound, other: Bound): Bound {
	return other.max < one.max ? other : one;
}

/** The largest body that an operation accepts: what its input schema can need, within the limits. */
export function largestBody(
	json: JsonSchema | undefined,
	limits: GatewayLimits,
): BySender<BodyBounds> {
	const needed = json === undefined ? nothing : sizeOf(json, json, new Map());
	const within = (measure: keyof BodySize, limit: Bound): Bound =>
		tighter(limit, {
			max: needed[measure] + spare[measure],
			setBy: 'the schema of its input allows no more',
		});
	const known = {
		bytes: within('bytes', boundOf(limits, 'bodyBytes')),
		entries: within('entries', boundOf(limits, 'jsonEntries')),
		depth: within('depth', boundOf(limits, 'jsonDepth')),
	};
	const bytes = tighter(known.bytes, boundOf(limits, 'guestBodyBytes'));
	const entries = tighter(known.entries, boundOf(limits, 'guestJsonEntries'));
	return { known, guest: { ...known, bytes, entries } };
}

/** The bytes of a body that a custom route or a proxy route accepts. */
export function largestRouteBody(
	{ bodyBytes }: { readonly bodyBytes?: number | undefined },
	limits: GatewayLimits,
): BySender<Bound> {
	const { guest, known } = largestBody({}, limits);
	if (bodyBytes === undefined) return { guest: guest.bytes, known: known.bytes };
	const own = { max: bodyBytes, setBy: 'the option `bodyBytes` of its route' };
	return { guest: own, known: own };
}

const nothing: BodySize = { bytes: 0, entries: 0, depth: 0 };
const unbounded: BodySize = { bytes: Infinity, entries: Infinity, depth: Infinity };

/** Bytes of a character that is escaped as two surrogates: `\ud83d\ude00`. */
const characterBytes = 12;
/** Bytes of a number in any usual notation, of `false` and of `null`. */
const scalarBytes = 32;
/** Punctuation and white space of an entry. */
const entryBytes = 64;

const contents = ['type', 'properties', 'items', 'prefixItems', 'enum', 'const'] as const;

/** The largest value that fits a schema. A recursive schema has no bound. */
function sizeOf(schema: unknown, root: JsonSchema, known: Map<unknown, BodySize>): BodySize {
	if (schema === false) return nothing;
	if (typeof schema !== 'object' || schema === null) return unbounded;
	const found = known.get(schema);
	if (found !== undefined) return found;
	// Found again while it is being measured, it contains itself.
	known.set(schema, unbounded);
	const node = schema as JsonSchema;
	const of = (part: unknown): BodySize => sizeOf(part, root, known);
	const parts = ((node.allOf ?? []) as readonly unknown[]).map(of);
	if (typeof node.$ref === 'string') parts.push(of(resolveReference(node.$ref, root)));
	for (const branches of [node.anyOf, node.oneOf]) {
		if (Array.isArray(branches)) parts.push(branches.map(of).reduce(larger, nothing));
	}
	// Beside branches, a type alone adds nothing: the branches say more.
	const says = contents.filter((keyword) => keyword in node);
	if (parts.length === 0 || says.some((keyword) => keyword !== 'type'))
		parts.push(ownSize(node, of));
	const size = parts.reduce(together, nothing);
	known.set(schema, size);
	return size;
}

function ownSize(node: JsonSchema, of: (part: unknown) => BodySize): BodySize {
	const values = 'const' in node ? [node.const] : node.enum;
	if (Array.isArray(values)) return values.map(sizeOfValue).reduce(larger, nothing);
	const types = [node.type ?? ('properties' in node ? 'object' : 'any')].flat();
	return types.map((type) => sizeOfType(type, node, of)).reduce(larger, nothing);
}

function sizeOfType(type: unknown, node: JsonSchema, of: (part: unknown) => BodySize): BodySize {
	switch (type) {
		case 'string': {
			const { maxLength = Infinity } = node as { maxLength?: number };
			return { ...nothing, bytes: maxLength * characterBytes };
		}
		case 'object': {
			const { properties, patternProperties, additionalProperties } = node;
			const isClosed = properties !== undefined && patternProperties === undefined;
			const inner = Object.entries((properties ?? {}) as JsonSchema).map(([name, field]) =>
				entry(of(field), name.length),
			);
			const more = additionalProperties ?? !isClosed;
			if (more !== false) inner.push(times(Infinity, entry(of(more))));
			return nested(inner.reduce(together, nothing));
		}
		case 'array': {
			const {
				prefixItems = [],
				items,
				maxItems = Infinity,
			} = node as {
				prefixItems?: readonly unknown[];
				items?: unknown;
				maxItems?: number;
			};
			const first = prefixItems.map((item) => entry(of(item)));
			const others = items === false ? nothing : times(maxItems, entry(of(items)));
			return nested([...first, others].reduce(together, nothing));
		}
		default:
			return type === 'any' ? unbounded : { ...nothing, bytes: scalarBytes };
	}
}

function sizeOfValue(value: unknown): BodySize {
	// A constant that is no text is small or rare.
	if (typeof value === 'object' && value !== null) return unbounded;
	return { ...nothing, bytes: scalarBytes + String(value).length * characterBytes };
}

/** A value with its place in an object or array. */
function entry({ bytes, entries, depth }: BodySize, nameLength = 0): BodySize {
	const own = entryBytes + nameLength * characterBytes;
	return { bytes: bytes + own, entries: entries + 1, depth };
}

function nested(inside: BodySize): BodySize {
	return { ...inside, entries: Math.max(1, inside.entries), depth: inside.depth + 1 };
}

function times(count: number, { bytes, entries, depth }: BodySize): BodySize {
	return count === 0 ? nothing : { bytes: count * bytes, entries: count * entries, depth };
}

function together(one: BodySize, other: BodySize): BodySize {
	return {
		bytes: one.bytes + other.bytes,
		entries: one.entries + other.entries,
		depth: Math.max(one.depth, other.depth),
	};
}

function larger(one: BodySize, other: BodySize): BodySize {
	return {
		bytes: Math.max(one.bytes, other.bytes),
		entries: Math.max(one.entries, other.entries),
		depth: Math.max(one.depth, other.depth),
	};
}
