import type { App } from 'flotilla';
import type { DatabaseDeclaration } from 'flotilla/engine';
import { schemaOf } from 'flotilla/internal';
import type { PostgresServer } from '../database/postgres-engine.ts';
import { shardName } from '../machine/shard-names.ts';
import type { SimulateOptions } from './options.ts';
import { shardLayoutOf } from './shard-layout.ts';

/** The server of each service that runs on PostgreSQL, by the name of its shard. Services that share tables have the same. */
export type PostgresServers = ReadonlyMap<string, PostgresServer>;

/**
 * Borrows a PGlite for each database that runs on PostgreSQL, until the end of a run. Loads nothing if there is none.
 *
 * @param versions The app, and its new version if the run has one.
 * @throws {TypeError} `@flotilla/pglite` is missing, or the run cannot have such a service.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: PGlite lacks an extension.
 */
export async function borrowServers(
	versions: readonly [App, ...App[]],
	options: SimulateOptions,
	loans: DisposableStack,
): Promise<PostgresServers> {
	const { replicated, engine } = options;
	if (engine === 'postgres' && hasOnlySqlite(versions)) {
		throw new TypeError(
			"'engine' is 'postgres', but no service would run on it: all with a database declare the dialect 'sqlite'. Leave out that option.",
		);
	}
	const servers = new Map<string, PostgresServer>();
	const layout = shardLayoutOf(versions, options);
	const names = versions[0].services.map(({ contract }) => contract.name);
	for (const { contract } of versions[0].services) {
		const { name } = contract;
		const declarations = declarationsOf(name, versions);
		const schema = commonSchema(name, declarations);
		const isChosen = engine === 'postgres' && arePortable(declarations);
		if (schema === undefined && !isChosen) continue;
		if (replicated) {
			throw new TypeError(
				`'${name}' declares the dialect 'postgres', but 'replicated' databases are SQLite. Simulate it without that option.`,
			);
		}
		const { borrowPostgres } = await importPglite(
			isChosen ? "The engine is 'postgres'" : `'${name}' declares the dialect 'postgres'`,
		);
		const sharedBy = declarations.flatMap(({ sharedBy = [] }) => sharedBy);
		for (const shard of layout.shardsOf(name)) {
			if (servers.has(shardName(name, shard))) continue;
			const others = names.filter(
				(one) =>
					one !== name &&
					sharedBy.includes(one) &&
					layout.shardsOf(one).includes(shard) &&
					!servers.has(shardName(one, shard)),
			);
			const members = [name, ...others];
			const extensions = members
				.flatMap((one) => declarationsOf(one, versions))
				.flatMap(({ extensions = [] }) => extensions);
			const { server } = loans.use(await borrowPostgres(name, extensions));
			const shared = {
				server,
				declarations: new Map(members.map((one) => [one, commonDeclaration(one, versions)])),
			};
			for (const one of members) servers.set(shardName(one, shard), shared);
		}
	}
	return servers;
}

/** Whether a service declares SQLite, and the engine `postgres` would leave none on PostgreSQL. */
export function hasOnlySqlite(versions: readonly [App, ...App[]]): boolean {
	const [{ services }] = versions;
	const runsOnPostgres = (name: string): boolean => {
		const declarations = declarationsOf(name, versions);
		return commonSchema(name, declarations) !== undefined || arePortable(declarations);
	};
	return (
		services.some(({ database }) => database?.dialect === 'sqlite') &&
		!services.some(({ contract }) => runsOnPostgres(contract.name))
	);
}

function declarationsOf(name: string, versions: readonly App[]): readonly DatabaseDeclaration[] {
	return versions
		.flatMap(({ services }) => services)
		.filter(({ contract, migrations }) => contract.name === name && migrations !== undefined)
		.map(({ database = {} }) => database);
}

function commonDeclaration(name: string, versions: readonly App[]): DatabaseDeclaration {
	const declarations = declarationsOf(name, versions);
	const schema = commonSchema(name, declarations);
	const searchPath = declarations.flatMap(({ searchPath = [] }) => searchPath);
	return schema === undefined ? {} : { dialect: 'postgres', schema, searchPath };
}

function arePortable(declarations: readonly DatabaseDeclaration[]): boolean {
	return (
		declarations.length > 0 &&
		declarations.every(({ dialect = 'portable' }) => dialect === 'portable')
	);
}

/** Returns the schema of a service; `undefined` if it does not declare PostgreSQL. */
function commonSchema(
	name: string,
	declarations: readonly DatabaseDeclaration[],
): string | undefined {
	const [schema, ...others] = new Set(declarations.map((one) => schemaOf(one)));
	if (others.length === 0) return schema;
	throw new TypeError(
		`The two versions of '${name}' differ in the dialect or the schema of their database, which a simulated server cannot change. Simulate each version alone.`,
	);
}

async function importPglite(reason: string): Promise<typeof import('@flotilla/pglite/simulation')> {
	try {
		return await import('@flotilla/pglite/simulation');
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		throw new TypeError(
			`${reason}, which the simulator runs on PGlite. Install it: npm install --save-dev @flotilla/pglite`,
			{ cause },
		);
	}
}
