import type { SqlStatement } from 'flotilla/engine';
import {
	type Description,
	descriptionOf,
	hostLimits,
	rejectReservedVerb,
	textOf,
} from 'flotilla/internal';
import { declaredType } from './encoding.ts';
import { types } from './type-ids.ts';

/** A statement in PostgreSQL's notation. */
export interface PostgresStatement {
	text: string;
	/** Set if the text depends on the types of the parameters. The server must then describe the statement before it runs. */
	readonly textFor?: ((parameterTypes: readonly number[]) => string) | undefined;
	/** The name of the prepared statement. Empty if the server does not keep it. */
	name: string;
	/** The types of the parameters, with 0 for each that the server infers. */
	readonly declaredTypes: readonly number[];
	/** The types of the parameters, once the server has described them. */
	parameterTypes: readonly number[] | undefined;
	/** Rises when those types may no longer fit the tables. Each connection then prepares the statement again. */
	revision: number;
	/**
	 * One `select *` for each table from whose columns the server may infer a type; `undefined` if the tables are unknown. A
	 * prepared statement keeps its types when a column changes, and converts values through them. Its guard is rejected then.
	 */
	readonly guards: readonly PostgresStatement[] | undefined;
	/** Whether a parameter that its type would change is rejected. A query library gets what its usual driver does. */
	readonly isExact: boolean;
	/** The positions of the result columns that are quotients or averages. */
	readonly quotients: ReadonlySet<number>;
}

/** A template has a statement for each combination of declared types: a boolean parameter may also be null. */
const VARIANTS_MAX = 32;

/** Control statements differ only in their timeouts. */
const CONTROL_STATEMENTS_MAX = 64;

const NO_QUOTIENTS: ReadonlySet<number> = new Set();

/** A statement without parameters that the server does not keep. */
export function unprepared(text: string): PostgresStatement {
	return {
		text,
		name: '',
		declaredTypes: [],
		parameterTypes: [],
		revision: 0,
		guards: [],
		isExact: true,
		quotients: NO_QUOTIENTS,
	};
}

/** Converts statements to PostgreSQL's notation, and caches what the connections of a database know about them. */
export class StatementTexts {
	readonly #byTemplate: WeakMap<readonly string[], PostgresStatement[]> = new WeakMap();
	readonly #control: Map<string, PostgresStatement> = new Map();
	/** By their texts. */
	readonly #guards: Map<string, PostgresStatement> = new Map();
	#prepared = 0;
	/** Changes each statement and script before the server gets it. */
	readonly adapt: (sql: string, parameterTypes?: readonly number[]) => string;

	constructor(adapt: StatementTexts['adapt'] = (sql) => sql) {
		this.adapt = adapt;
	}

	/**
	 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: a transaction must not run this
	 * statement.
	 */
	of({ strings, values, savepoint, isRaw }: SqlStatement): PostgresStatement {
		if (savepoint !== undefined) return this.control(strings.join(''));
		const variants = this.#byTemplate.get(strings) ?? [];
		const known = variants.find(
			({ declaredTypes }) =>
				values.length === declaredTypes.length &&
				values.every((value, index) => declaredType(value, isRaw) === declaredTypes[index]),
		);
		if (known !== undefined) {
			// A template that was used twice will be used again. Dynamic texts never are.
			if (
				known.name === '' &&
				known.guards !== undefined &&
				this.#prepared < hostLimits.cachedStatements
			) {
				known.name = `s${this.#prepared++}`;
			}
			return known;
		}
		const text = textOf(strings, 'postgres');
		const description = descriptionOf(strings, 'postgres');
		rejectReservedVerb(strings, 'postgres');
		const declaredTypes = values.map((value) => declaredType(value, isRaw));
		const textFor = (parameterTypes: readonly number[]): string => this.adapt(text, parameterTypes);
		const [first, ofTexts] = [declaredTypes, declaredTypes.map((type) => type || types.text)].map(
			textFor,
		);
		const statement = {
			text: first as string,
			textFor: first === ofTexts ? undefined : textFor,
			name: '',
			declaredTypes,
			parameterTypes: undefined,
			revision: 0,
			guards: declaredTypes.includes(0) ? this.#guardsOf(description) : [],
			isExact: isRaw !== true,
			quotients: description.isUnderstood ? description.quotients : NO_QUOTIENTS,
		};
		if (variants.length < VARIANTS_MAX) this.#byTemplate.set(strings, [...variants, statement]);
		return statement;
	}

	/** The columns of the platform and of the catalogue never change their types. */
	#guardsOf(description: Description): readonly PostgresStatement[] | undefined {
		if (!description.isUnderstood) return undefined;
		const guards = new Set<PostgresStatement>();
		for (const { schema, name } of description.tables) {
			if (name.startsWith('flotilla_') || name.startsWith('pg_')) continue;
			const parts = schema === undefined ? [name] : [schema, name];
			const text = `select * from ${parts.map((part) => `"${part.replaceAll('"', '""')}"`).join('.')}`;
			if (!this.#guards.has(text)) {
				if (this.#guards.size >= hostLimits.cachedStatements) return undefined;
				this.#guards.set(text, { ...unprepared(text), name: `g${this.#guards.size}` });
			}
			guards.add(this.#guards.get(text) as PostgresStatement);
		}
		return [...guards];
	}

	/** A statement such as `commit`. @param name At most 63 bytes. */
	control(text: string, name: string = text): PostgresStatement {
		const known = this.#control.get(text);
		if (known !== undefined) return known;
		const statement = unprepared(text);
		if (this.#control.size < CONTROL_STATEMENTS_MAX) {
			statement.name = name;
			this.#control.set(text, statement);
		}
		return statement;
	}
}
