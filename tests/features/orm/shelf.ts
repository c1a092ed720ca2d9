import type { Handle } from '@flotilla/orm/pg';

export interface Named {
	readonly id: string;
	readonly name: string;
}

/** The same operations, written in the usual way of one library. */
export interface Shelf {
	addAuthor(id: string, name: string): PromiseLike<unknown>;
	/** @param price A decimal. */
	addBook(
		book: Named & { readonly authorId: string; readonly price: string },
	): PromiseLike<unknown>;
	/** Adds 1 to a counter of an author. */
	count(id: string, counter: 'sold' | 'heard'): PromiseLike<unknown>;
	/** Returns the number of changed rows. */
	rename(id: string, name: string): Promise<number>;
	nameOf(id: string): Promise<string | undefined>;
	priceOf(bookId: string): Promise<string | undefined>;
	/** Joins two tables that both have `id` and `name`. */
	booksOf(authorId: string): Promise<{ author: Named; book: Named }[]>;
	/** Adds 1 to the row of an author in the projection `sales`. */
	project(authorId: string): PromiseLike<unknown>;
	/** The type of a `bigint` column differs between libraries. */
	projected(authorId: string): Promise<unknown>;
	/** Runs the library's own transaction. */
	transaction<T>(work: (inner: Shelf) => Promise<T>): Promise<T>;
}

export interface Library {
	/** Whether each level of nested transactions passes a new client, instead of setting a savepoint on the same one. */
	readonly hasClientForEachLevel?: true;
	/** Whether the library does not see the function of `transaction`, but only a start and an end. */
	readonly isControlled?: true;
	shelf(t: Handle): Shelf;
	/** Recognizes the violation of a primary key, as users of the library do. */
	isDuplicate(error: unknown): boolean;
}

export const tables = {
	postgres: `
		create table authors (id text primary key, name text not null, sold int not null default 0, heard int not null default 0);
		create table books (
			id text primary key, name text not null, author_id text not null references authors, price numeric(38, 18) not null);
		create table moments (
			id text primary key, instant timestamptz(3), local timestamp(3), day date, time time(3), zoned timetz(3),
			instants timestamptz(3)[], locals timestamp(3)[], days date[], created timestamp(3), updated timestamptz(3),
			stamped timestamptz(3) default clock_timestamp());`,
	// SQLite has no exact decimals.
	sqlite: `
		create table authors (id text primary key, name text not null, sold int not null default 0, heard int not null default 0);
		create table books (id text primary key, name text not null, author_id text not null references authors, price text not null);`,
};
