import { FlotillaError } from 'flotilla';

/** Products that speak PostgreSQL's protocol, by their `version()`: `CockroachDB CCL v24.1.5 …`, `PostgreSQL 15.2-YB-2.25.1.0-b0 …`. */
const IMITATIONS: Readonly<Record<string, RegExp>> = {
	CockroachDB: /^CockroachDB /,
	YugabyteDB: /^PostgreSQL \S*-YB-/,
};

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: this is the version of another product. */
export function rejectImitation(version: string): void {
	for (const [product, pattern] of Object.entries(IMITATIONS)) {
		if (!pattern.test(version)) continue;
		const message = `The database server is ${product}, which Flotilla does not support: its guarantees rest on the locks, sequences and catalogue of PostgreSQL, and are not tested there. Nothing was changed. Use PostgreSQL 15 or newer.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
}
