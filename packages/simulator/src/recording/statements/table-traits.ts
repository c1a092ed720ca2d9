import type { SqlStatement } from 'flotilla/engine';
import { namesIn, parsedSql } from '../../database/parsed-sql.ts';
import { asTemplate } from '../../database/statement-text.ts';
import type { Table, TableUses } from '../../database/table-uses.ts';
import { bindingsOf } from './bindings.ts';
import { KnownTable } from './known-table.ts';
import { plainName, type SqlShape, shapeOf } from './sql-shape.ts';

/** The origin of a statement. */
interface Sender {
	readonly service: string;
	readonly database: string;
	readonly machine: string;
	readonly run?: { readonly name: string } | undefined;
}

/** In a sharded service, a trigger of the platform reads these tables at each write. */
const GATES = ['flotilla_tenants', 'flotilla_gates'];

/** Asks the databases of a run which tables each statement of the app reads and writes, and keeps what they say about those. */
export class TableTraits {
	/** The hardware of the run replaces it. */
	askDatabase: (sender: Sender, statement: SqlStatement) => TableUses | undefined = () => undefined;
	/** By `DATABASE TABLE`. */
	readonly #tables = new Map<string, KnownTable>();
	/** By service and `SqlShape.text`. */
	readonly #shapes = new Map<string, Map<string, SqlShape>>();

	/** Describes a statement that is about to be sent. */
	shapeOf(sender: Sender, statement: SqlStatement): SqlShape {
		const ofText = shapeOf(asTemplate(statement).strings);
		if (ofText.isPlatform) return ofText;
		const shapes = this.#shapes.getOrInsertComputed(sender.service, () => new Map());
		const shape = shapes.get(ofText.text) ?? this.#ask(sender, statement, ofText);
		if (shape === undefined) return ofText;
		shapes.set(ofText.text, shape);
		if (shape.verb === 'insert' && sender.run) shape.known[0]?.noteInserter(sender.run.name);
		return shape;
	}

	/** @param table As `DATABASE TABLE`. A statement must have used it. */
	declarationOf(table: string): Table | undefined {
		return this.#tables.get(table)?.declared;
	}

	#ask(sender: Sender, statement: SqlStatement, ofText: SqlShape): SqlShape | undefined {
		const uses = this.askDatabase(sender, statement);
		if (uses === undefined) return undefined;
		const template = asTemplate(statement);
		const names = namesIn(parsedSql(template.strings).tokens).map(plainName);
		const written = uses.written.map(nameOf);
		const target = written.find((name) => name === ofText.target) ?? written[0] ?? ofText.target;
		const placeOf = (table: Table): number =>
			nameOf(table) === target ? -1 : [...names, nameOf(table)].indexOf(nameOf(table));
		const used = [...uses.written, ...uses.read]
			// The write of a trigger or a foreign key is no reason to doubt which rows the parameters name.
			.filter((table) => nameOf(table) === target || uses.read.includes(table))
			.filter((table) => !GATES.includes(nameOf(table)))
			.toSorted((left, right) => placeOf(left) - placeOf(right));
		const known = [...new Set(used.map((table) => this.#know(sender.database, table)))];
		const tables = [...new Set(used.map(nameOf))];
		for (const column of ofText.assigned) known[0]?.noteAssigned(column);
		for (const { role, column } of bindingsOf(template)) {
			if (role === 'selecting') for (const table of known) table.noteSelecting(column);
		}
		return {
			...ofText,
			target,
			tables,
			known,
			hasView: tables.some((one) => !names.includes(one)),
		};
	}

	#know(database: string, table: Table): KnownTable {
		const key = `${database} ${nameOf(table)}`;
		const known = this.#tables.getOrInsertComputed(key, () => new KnownTable(table));
		known.redeclare(table);
		return known;
	}
}

function nameOf({ name }: Table): string {
	return plainName(name);
}
