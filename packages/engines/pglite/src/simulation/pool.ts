import { DeterministicPostgres } from './deterministic-postgres.ts';

/** The servers of this thread that no run uses, with their extensions. */
const idle: { readonly key: string; readonly server: DeterministicPostgres }[] = [];

/**
 * Lends an empty server until the loan is disposed of. A start takes most of a second, so the thread keeps as many
 * servers as it has used at once.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: PGlite lacks one of the extensions.
 */
export async function borrowPostgres(
	extensions: readonly string[],
): Promise<{ readonly server: DeterministicPostgres } & Disposable> {
	const names = [...new Set(extensions)].sort();
	const key = names.join();
	const place = idle.findIndex((one) => one.key === key);
	// Without a match, the new server replaces the one that has been idle longest.
	const [found] = idle.splice(Math.max(place, 0), 1);
	const server = found?.key === key ? found.server : await DeterministicPostgres.start(names);
	return {
		server,
		[Symbol.dispose]: () => {
			if (server.reset()) idle.push({ key, server });
		},
	};
}
