import type { Operation } from 'flotilla/internal';
import { type HandlerRun, type RecordedStatement, rootOf } from '../recording/records.ts';
import { type Binding, bindingsOf } from '../recording/statements/bindings.ts';
import { scalarsIn } from '../recording/values.ts';
import { fieldsWith, isScalar, type Scalar } from './entity.ts';
import { IdUses } from './inputs/id-uses.ts';
import type { Schema } from './inputs/literals.ts';
import { columnKeyOf } from './inputs/lookups.ts';
import { isKey, thingOf, topicOf, wordsOf } from './inputs/names.ts';

/** The aliases by the names of their fields. */
export type AliasNames = ReadonlyMap<string, string>;

/** A column with ids, in the database of one service. */
interface Column {
	readonly key: string;
	/** `order` for `orders.id` and for `lines.order_id`. */
	readonly thing: string | undefined;
}

/**
 * Gives conventional names to the fields that the SQL of an app uses as ids. A workload relates calls by the names of their
 * fields, and `{ claim: 7, assignee: 2 }` looks like two amounts. It sees them as `claim_id` and `assignee_person_id`.
 */
export class Aliases {
	readonly #operations: ReadonlyMap<string, Operation>;
	/** The things that names already lead to: those of operations, of services and of the ids in responses. */
	readonly #named: ReadonlySet<string | undefined>;
	/** By the address of an operation and the key of a column. */
	readonly #uses = new Map<string, IdUses>();
	/** By the name of a field: the column that has its values. */
	readonly #columns = new Map<string, Column>();
	/** By the key of a column: the thing that the operation returns whose calls make up its values. */
	readonly #created = new Map<string, string | undefined>();
	#names: AliasNames = new Map();

	constructor(operations: readonly Operation[]) {
		this.#operations = new Map(operations.map((one) => [one.address, one]));
		const returned = operations.flatMap(freshFieldsOf).filter(isKey);
		this.#named = new Set([
			...operations.flatMap(topicOf),
			...returned.map((name) => thingOf({ name })),
		]);
	}

	/** It is another map after each change. */
	get names(): AliasNames {
		return this.#names;
	}

	/** The reverse of `names`. Any other name stays as it is. */
	fieldOf(alias: string): string {
		return this.#names.entries().find(([, one]) => one === alias)?.[0] ?? alias;
	}

	/** Takes a statement of the app with its result. */
	returned(recorded: RecordedStatement): void {
		const { run } = recorded.transaction;
		if (run === undefined) return;
		const cells = bindingsOf(recorded.statement).filter(({ column }) => isIdColumn(column));
		for (const { column, value } of cells)
			if (isScalar(value)) this.#used(columnOf(recorded, column), value, rootOf(run));
		if (recorded.shape.verb === 'insert') this.#inserted(recorded, cells, commandBehind(run));
	}

	#used(column: Column, value: Scalar, call: HandlerRun): void {
		const [field, other] = new Set(fieldsWith(value, call.input));
		// With the same value in two fields, either may be the one that was used.
		if (other !== undefined || !this.#operations.has(call.address)) return;
		const uses = this.#uses.getOrInsertComputed(
			`${call.address} ${column.key}`,
			() => new IdUses(),
		);
		uses.add(call, field, value);
		// Unlike a number, a string says enough once its name shows that it is an id.
		if (!field || (typeof value === 'string' && isKey(field))) return;
		if (!uses.comeFrom(field)) return;
		const known = this.#columns.get(field);
		if (known !== undefined && (this.#created.has(known.key) || !this.#created.has(column.key)))
			return;
		this.#columns.set(field, column);
		this.#rename();
	}

	#inserted(recorded: RecordedStatement, cells: readonly Binding[], command: HandlerRun): void {
		const operation = this.#operations.get(command.address);
		if (operation === undefined) return;
		const given = cells.filter(({ value }) => scalarsIn(command.input).includes(value));
		// The database generates an `id` that the statement leaves out.
		for (const name of ['id', ...cells.map(({ column }) => column)]) {
			const { key } = columnOf(recorded, name);
			if (this.#created.has(key) || given.some(({ column }) => column === name)) continue;
			this.#created.set(key, returnedThingOf(operation));
			this.#rename();
		}
	}

	#rename(): void {
		const names = [...this.#columns].flatMap(([name, column]) => {
			const alias = this.#aliasOf(name, column);
			return alias === name ? [] : [[name, alias] as const];
		});
		const isSame = names.every(([name, alias]) => this.#names.get(name) === alias);
		if (!isSame || names.length !== this.#names.size) this.#names = new Map(names);
	}

	#aliasOf(name: string, column: Column): string {
		const own = thingOf({ name });
		if (own === undefined) return name;
		const thing = this.#named.has(own) ? own : (this.#created.get(column.key) ?? column.thing);
		if (thing !== undefined && thing !== own) return `${name}_${thing}_id`;
		return isKey(name) ? name : `${name}_id`;
	}
}

/** Returns an input or a response in which the fields have their aliases. */
export function withAliases(value: unknown, names: AliasNames): unknown {
	if (names.size === 0 || typeof value !== 'object' || value === null) return value;
	if (Array.isArray(value)) return value.map((item) => withAliases(item, names));
	if (ArrayBuffer.isView(value)) return value;
	return Object.fromEntries(
		Object.entries(value).map(([name, member]) => [
			names.get(name) ?? name,
			withAliases(member, names),
		]),
	);
}

/** A subscriber often copies the id of an event into its own table. */
function commandBehind(run: HandlerRun): HandlerRun {
	return run.kind === 'command' || run.cause === undefined ? run : commandBehind(run.cause.run);
}

function isIdColumn(name: string): boolean {
	return wordsOf(name).at(-1) === 'id';
}

/** The first table of a join is usually the one whose rows it selects. */
function columnOf({ transaction, shape }: RecordedStatement, name: string): Column {
	const [table = ''] = shape.tables;
	return {
		key: columnKeyOf(transaction.database, table, name),
		thing: thingOf({ name }) ?? wordsOf(table).at(-1),
	};
}

/** The fields of a response that its input lacks. */
function freshFieldsOf({ input, output }: Operation): readonly string[] {
	const [given = [], returned = []] = [input, output].map((schema) =>
		Object.keys((schema?.json as Schema | undefined)?.properties ?? {}),
	);
	return returned.filter((name) => !given.includes(name));
}

/** The thing whose id a command returns without having got it, as a workload names it. */
function returnedThingOf(operation: Operation): string | undefined {
	const fresh = freshFieldsOf(operation);
	if (fresh.includes('id')) return topicOf(operation)[0];
	const name = fresh.find(isKey);
	return name && thingOf({ name });
}
