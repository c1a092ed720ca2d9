import { limits, refuseReservedVerb, type SqlStatement } from 'flotilla/engine';

export interface PostgresStatement {
	readonly text: string;
	/** Whether the server keeps a prepared statement. */
	prepare: boolean;
	/** The names of the columns that `avg` computes. */
	readonly averages: ReadonlySet<string>;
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
			if (!known.prepare && this.#prepared < limits.statementsKept) {
				this.#prepared++;
				known.prepare = true;
			}
			return known;
		}
		// The space separates the number of the parameter from a following digit.
		const text = strings.reduce((before, part, index) => `${before}$${index} ${part}`);
		refuseReservedVerb(text);
		const statement = { text, prepare: false, averages: averagesOf(text) };
		this.#byTemplate.set(strings, statement);
		return statement;
	}
}

/** `avg(…) as name` or `coalesce(avg(…), 0) as name`. The server does not tell how it computed a column. */
const AVERAGE =
	/\bavg\s*\((?:[^()]|\([^()]*\))*\)(?:\s*(?:filter|over)\s*\((?:[^()]|\([^()]*\))*\))*(?:\s*,\s*\d+\s*\))?(?:\s+as\s+(?:(\w+)|"([^"]+)"))?/gi;

function averagesOf(text: string): ReadonlySet<string> {
	const names = text
		.matchAll(AVERAGE)
		.map(([, plain, quoted]) => quoted ?? plain?.toLowerCase() ?? 'avg');
	return new Set(names);
}
