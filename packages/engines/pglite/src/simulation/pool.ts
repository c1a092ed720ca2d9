import { DeterministicPostgres } from './deterministic-postgres.ts';

interface Idle {
	/** Its extensions. */
	readonly key: string;
	/** Its last borrower, whose template it has. */
	readonly service: string;
	readonly server: DeterministicPostgres;
}

/** The servers of this thread that no run uses. */
const idle: Idle[] = [];

/**
 * Lends an empty server until the loan is disposed of. A start takes most of a second, so the thread keeps as many
 * servers as it has used at once.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: PGlite lacks one of the extensions.
 */
export async function borrowPostgres(
	service: string,
	extensions: readonly string[],
): Promise<{ readonly server: DeterministicPostgres } & Disposable> {
	const names = [...new Set(extensions)].sort();
	const key = names.join();
	const matches = idle.filter((one) => one.key === key);
	// Without a match, the new server replaces the one that has been idle longest.
	const found = matches.find((one) => one.service === service) ?? matches[0] ?? idle[0];
	if (found !== undefined) idle.splice(idle.indexOf(found), 1);
	const server = found?.key === key ? found.server : await DeterministicPostgres.start(names);
	return {
		server,
		[Symbol.dispose]: () => {
			if (server.reset()) idle.push({ key, service, server });
		},
	};
}
