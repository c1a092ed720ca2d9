// The schemas and tables that the service has on every framework.
import { bigint, boolean, integer, pgTable, text } from 'drizzle-orm/pg-core';
import { z } from 'zod';

export const ById = z.object({ id: z.int() });
export const Paging = z.object({ after: z.int(), limit: z.int().max(5_000) });
export const Count = z.object({ count: z.int() });

export const Item = z.object({
	id: z.int(),
	sku: z.string(),
	name: z.string(),
	description: z.string(),
	priceMinor: z.int(),
	stock: z.int(),
	active: z.boolean(),
});
export const Items = z.object({ items: z.array(Item).max(10_000) });
export const Details = z.object({ item: Item, count: z.int() });

export const NewSale = z.object({
	id: z.string().max(64),
	itemId: z.int(),
	quantity: z.int().min(1),
});
export const Sale = NewSale.extend({ totalMinor: z.int() });
export const Sales = z.object({ sales: z.array(Sale).max(10_000) });

export const Shipment = z.object({
	id: z.int(),
	reference: z.uuid(),
	state: z.enum(['packed', 'sent', 'delivered']),
	weightKg: z.number().nullable(),
	note: z.string().nullable(),
	createdAt: z.iso.datetime(),
	deliveredAt: z.iso.datetime().nullable(),
});
export const Shipments = z.object({ items: z.array(Shipment) });

const Section = z.object({
	heading: z.string(),
	paragraphs: z.array(z.string()),
	rating: z.number().optional(),
});
export const Article = z.object({
	id: z.int(),
	title: z.string().max(200),
	content: z.object({
		author: z.object({
			name: z.string(),
			address: z.object({ city: z.string(), zip: z.string() }),
		}),
		tags: z.array(z.string()),
		sections: z.array(Section),
	}),
});
export const Articles = z.object({ items: z.array(Article) });

export type Paging = z.infer<typeof Paging>;
export type Item = z.infer<typeof Item>;
export type NewSale = z.infer<typeof NewSale>;
export type Sale = z.infer<typeof Sale>;
export type Shipment = z.infer<typeof Shipment>;
export type Article = z.infer<typeof Article>;

/** The largest body of a request. */
export const BODY_BYTES_MAX = 2 ** 21;
/** The rows that an export reads at once. */
export const EXPORT_PAGE = 1_000;

export const items = pgTable('items', {
	id: integer().primaryKey(),
	sku: text().notNull(),
	name: text().notNull(),
	description: text().notNull(),
	priceMinor: bigint('price_minor', { mode: 'number' }).notNull(),
	stock: integer().notNull(),
	active: boolean().notNull(),
});

export const tablesSql = `
	create table items (
		id integer primary key,
		sku text not null,
		name text not null,
		description text not null,
		price_minor bigint not null,
		stock integer not null,
		active boolean not null
	);
	create table sales (
		id text primary key,
		item_id integer not null,
		quantity integer not null,
		total_minor bigint not null
	);
	create table shipments (
		id integer primary key,
		reference uuid not null,
		state text not null,
		weight_kg double precision,
		note text,
		created_at timestamptz not null,
		delivered_at timestamptz
	);
	create table articles (id integer primary key, title text not null, content jsonb not null);`;

/** The argument of a server's process, as JSON. */
export interface StoreOptions {
	readonly url: string;
	readonly isPooled: boolean;
}
