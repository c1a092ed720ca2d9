import { hostLimits, rejectReservedVerb, type SqlStatement } from 'flotilla/engine';
import { quotientsOf } from './quotients.ts';

export interface PostgresStatement {
	readonly text: string;
	/** Whether the server keeps a prepared statement. */
	prepare: boolean;
	/** The positions of the result columns that are quotients or averages. */
	readonly quotients: ReadonlySet<number>;
}

/** Converts statements to PostgreSQL's notation and caches the texts of templates. */
export class StatementTexts {
	readonly #byTemplate: WeakMap<readonly string[], PostgresStatement> = new WeakMap();
	#prepared = 0;

	/**
	 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: a transaction must not run this
	 * statement.
	 */
	of({ strings }: SqlStatement): PostgresStatement {
		const known = this.#byTemplate.get(strings);
		if (known !== undefined) {
			// A template that was used twice will be used again. Dynamic texts never are.
			if (!known.prepare && this.#prepared < hostLimits.cachedStatements) {
				this.#prepared++;
				known.prepare = true;
			}
			return known;
		}
		// The space separates the number of the parameter from a following digit.
		const text = strings.reduce((before, part, index) => `${before}$${index} ${part}`);
		rejectReservedVerb(text);
		const statement = { text, prepare: false, quotients: quotientsOf(text) };
		this.#byTemplate.set(strings, statement);
		return statement;
	}
}
