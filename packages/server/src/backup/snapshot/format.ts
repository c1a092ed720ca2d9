// A snapshot is gzip of JSON lines: a head, the records of each service in turn, and the SHA-256 of all those lines.
import { z } from 'zod';

/** Format 2 adds the databases of further shards. A snapshot without any has format 1, which earlier versions read. */
export const FORMAT = 2;

/** A number is an integer within 53 bits, or a boolean. A value of another type is the text that PostgreSQL gives it. */
export type Value =
	| null
	| string
	| number
	| { readonly integer: string }
	| { readonly real: string }
	/** With `isText`, a string of SQLite that is not valid UTF-8. */
	| { readonly base64: string; readonly isText?: true };
export type Row = readonly Value[];

export interface Table {
	/** With its schema, if that is neither the platform's nor the service's own. */
	readonly name: string;
	/** Identifies a table of PostgreSQL, through whichever service or URL it is reached, until the server restarts. */
	readonly id?: string | undefined;
	readonly columns: readonly { readonly name: string; readonly type: string }[];
}

export interface Sequence {
	readonly name: string;
	/** The table whose column it numbers. */
	readonly table: string | null;
	/** The value before the next one that it hands out. */
	readonly value: string;
}

export interface ServiceHead {
	readonly name: string;
	/** Absent on shard 1, and for a service that is not sharded. */
	readonly shard?: number | undefined;
	readonly dialect: 'sqlite' | 'postgres';
	readonly migrations: readonly {
		readonly owner: string;
		readonly name: string;
		readonly checksum: string;
		readonly appliedAtMs: number;
		readonly isCompatible: boolean;
	}[];
	/** The sets of tables of its projections. */
	readonly generations: readonly {
		readonly projection: string;
		readonly version: number;
		readonly number: number;
	}[];
	readonly tables: readonly (Table & { readonly rows: number })[];
	readonly sequences: readonly Sequence[];
}

export interface Head {
	readonly flotillaSnapshot: number;
	readonly app: string;
	readonly takenAt: string;
	readonly lockedMs: number;
	readonly warnings: readonly string[];
	readonly services: readonly ServiceHead[];
	/** The services with CRDTs. */
	readonly crdts: readonly string[];
}

/** Rows of a table, whose `service` is a result of `sourceName`, or a line of the journal of a service's CRDTs. */
export type SnapshotRecord =
	| { readonly service: string; readonly table: string; readonly rows: readonly Row[] }
	| { readonly service: string; readonly crdt: string };

const name = z.string();
const service = z.string().regex(/^[a-z][a-z0-9-]*$/);
const integer = z.string().regex(/^-?\d{1,19}$/);

export const headSchema: z.ZodType<Head> = z.object({
	flotillaSnapshot: z.literal([1, FORMAT]),
	app: service,
	takenAt: z.iso.datetime(),
	lockedMs: z.number(),
	warnings: z.array(z.string()),
	services: z.array(
		z.object({
			name: service,
			shard: z.int().min(2).optional(),
			dialect: z.enum(['sqlite', 'postgres']),
			migrations: z.array(
				z.object({
					owner: name,
					name,
					checksum: z.string(),
					appliedAtMs: z.int(),
					isCompatible: z.boolean(),
				}),
			),
			generations: z.array(
				z.object({ projection: z.string().regex(/^\w+$/), version: z.int(), number: z.int() }),
			),
			tables: z.array(
				z.object({
					name,
					id: z.string().optional(),
					columns: z.array(z.object({ name, type: z.string() })),
					rows: z.int(),
				}),
			),
			sequences: z.array(z.object({ name, table: name.nullable(), value: integer })),
		}),
	),
	crdts: z.array(service),
});

const tagged = z.union([
	z.strictObject({ base64: z.string(), isText: z.literal(true).optional() }),
	z.strictObject({ real: z.string() }),
	z.strictObject({ integer }),
]);
const isValue = (value: unknown): boolean =>
	value === null ||
	typeof value === 'string' ||
	Number.isSafeInteger(value) ||
	tagged.safeParse(value).success;
const row = z.custom<Row>((given) => Array.isArray(given) && given.every(isValue));

export const recordSchema: z.ZodType<SnapshotRecord> = z.union([
	z.object({ service: name, table: name, rows: z.array(row) }),
	z.object({ service, crdt: z.string() }),
]);

/** Names a database of a snapshot: `orders`, or `orders#2` on a further shard. */
export function sourceName({ name, shard = 1 }: Pick<ServiceHead, 'name' | 'shard'>): string {
	return shard === 1 ? name : `${name}#${shard}`;
}

export function integerValue(value: bigint | string): Value {
	return Number.isSafeInteger(Number(value)) ? Number(value) : { integer: String(value) };
}

export function isInvalidText(value: Value): boolean {
	return typeof value === 'object' && value !== null && 'isText' in value;
}
