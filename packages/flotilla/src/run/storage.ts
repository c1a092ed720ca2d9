import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { DatabaseDeclaration, Databases, OpenDatabaseOptions } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import { writeWhole } from '../host/whole-file.ts';
import { relative } from '../node/paths.ts';
import type { App } from '../service/app.ts';
import { type DatabaseGroup, isDatabaseGroup } from '../service/database-group.ts';
import type { Service } from '../service/service.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import {
	DESCRIPTION_FILE,
	DESCRIPTION_FORMAT,
	type Description,
	type EmbeddedEngine,
	isEmbedded,
	recordFile,
	recordText,
	type StorageRecord,
} from './data-description.ts';
import { type Directories, findDirectories, isNamedLikeProcess } from './data-directories.ts';
import {
	type DataDirectory,
	describe,
	openDataDirectory,
	rejectUnknownDatabases,
} from './data-directory.ts';
import { ignoredData, orphans, type Start, type Target } from './ignored-data.ts';
import {
	hasEmbeddedFile,
	isDatabase,
	locationOf,
	pgliteOf,
	removalOf,
	type StoredData,
	storedData,
} from './stored-data.ts';

export interface StorageOptions {
	readonly dataDir: string;
	readonly appDir?: string | undefined;
	readonly databases?: Databases | DatabaseGroup | undefined;
	/** The services of this process. */
	readonly services: readonly Service[];
	readonly host: Host;
	/** Whether the databases are only migrated. */
	readonly startsNothing?: boolean;
}

/** Where the services of a process keep their data. Finds existing data before a start, and records new data after it. */
export class Storage {
	readonly #app: App;
	readonly #options: StorageOptions;
	readonly #start: Start;

	/**
	 * Finds the data of an app, and changes none.
	 *
	 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: the start would ignore existing data. `FLOTILLA_DATA_NEWER`,
	 *   `FLOTILLA_DATABASE_UNAVAILABLE`, or an error of the disk.
	 */
	static async find(app: App, options: StorageOptions): Promise<Storage> {
		const { disk } = options.host;
		const directories = await findDirectories(disk, app.name, options);
		const served = new Map<string, Target | undefined>();
		for (const { contract, migrations } of options.services) {
			served.set(
				contract.name,
				migrations && (await targetOf(contract.name, directories, options)),
			);
		}
		const start: Start = {
			directories,
			stored: await storedData(disk, directories.all),
			storedByOthers: await storedData(disk, directories.otherApps),
			services: app.services.map(({ contract }) => contract.name),
			served,
			sharesDirectories:
				options.startsNothing === true ||
				options.appDir !== undefined ||
				directories.own !== directories.main,
		};
		const problems = ignoredData(start);
		if (problems.length === 0) return new Storage(app, options, start);
		const message = `'${app.name}' did not start, because it would ignore existing data. Nothing was changed.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', [message, ...problems].join('\n'));
	}

	private constructor(app: App, options: StorageOptions, start: Start) {
		this.#app = app;
		this.#options = options;
		this.#start = start;
	}

	/** The directory that the app's processes on this machine share. */
	get appDirectory(): string {
		return this.#start.directories.main.path;
	}

	/** The app's data directories on this machine, without that of this process. */
	get otherDirectories(): readonly string[] {
		const { all, own } = this.#start.directories;
		return all.filter((one) => one !== own).map(({ path }) => path);
	}

	/** The existing data of the app on this machine. */
	get stored(): readonly StoredData[] {
		return this.#start.stored;
	}

	/** The directory for the files of a service's database. An existing file stays where it is. */
	directoryOf(service: string): string {
		const { own, main } = this.#start.directories;
		const engine = this.#start.served.get(service)?.engine;
		if (engine === undefined || engine === 'replicated') return own.path;
		const data = this.#pgliteOf(service)?.data ?? this.#stored(service, engine);
		return (data?.directory ?? main).path;
	}

	/** The options that lead an engine to the database of a service. */
	placeOf(service: string): Pick<OpenDatabaseOptions, 'directory' | 'declaration' | 'hostedBy'> {
		const { hostedBy, declaration = declarationOf(service, this.#options) } =
			this.#pgliteOf(service) ?? {};
		return { directory: this.directoryOf(service), declaration, hostedBy };
	}

	/** Opens and locks the directory of this process. */
	openDirectory(): Promise<DataDirectory> {
		const { host, dataDir } = this.#options;
		return openDataDirectory(host, dataDir, { app: this.#app.name, appDir: this.#appDir });
	}

	/** Creates the directory that this process shares with others, if it is missing. */
	async createAppDirectory(): Promise<void> {
		const { own, main } = this.#start.directories;
		if (main === own || main.description !== undefined) return;
		rejectUnknownDatabases(main.path, main.names);
		await this.#options.host.disk.makeDirectory(main.path);
		const description = { format: 1, app: this.#app.name, databases: [], appDir: '.' };
		await this.#writeShared(main.path, DESCRIPTION_FILE, `${JSON.stringify(description)}\n`);
	}

	/**
	 * Checks the files of all embedded databases, and changes none.
	 *
	 * @throws {FlotillaError} `FLOTILLA_DATABASE_CORRUPT`, `FLOTILLA_DATABASE_IN_USE`
	 */
	async checkFiles(engine: Databases): Promise<void> {
		for (const { contract, migrations, database: declaration } of this.#options.services) {
			if (migrations === undefined) continue;
			const data = this.#stored(contract.name, embeddedEngineOf(declaration));
			// A file without a record may be the empty remains of a crash during the first start.
			const exists =
				data?.record !== undefined ||
				data?.directory.description?.databases.includes(contract.name) === true;
			try {
				await engine.check?.(contract.name, { ...this.placeOf(contract.name), exists });
			} catch (cause) {
				if (data === undefined || hasEmbeddedFile(data) || !isFlotillaError(cause)) throw cause;
				const message = `The database of '${contract.name}' is missing: ${locationOf(data)}. Nothing was changed. Restore it. To start empty, or if you have moved the data, ${removalOf(data)}.`;
				throw new FlotillaError(cause.code, message, { details: cause.details, cause });
			}
		}
	}

	/** Records where the databases are, once they are migrated and before they take writes. */
	async record(directory: DataDirectory): Promise<void> {
		for (const [service, target] of this.#start.served) {
			const record = target && (await this.#recordOf(service, target));
			if (record === undefined) continue;
			const known = this.#stored(service, record.engine);
			const path = this.directoryOf(service);
			const text = recordText(record);
			if (known?.record && known.directory.path === path && recordText(known.record) === text)
				continue;
			await this.#writeShared(path, recordFile(service), text);
		}
		const description = this.#updated(directory.description);
		if (JSON.stringify(description) === JSON.stringify(directory.description)) return;
		await describe(this.#options.host.disk, directory.path, description);
	}

	/** Warns of each database on PGlite, so that nobody takes it for one of production. */
	warnOfPglite(telemetry: Telemetry): void {
		for (const [service, target] of this.#start.served) {
			if (target?.engine !== 'pglite') continue;
			telemetry.log('warn', 'the database is PGlite, which is for development only', {
				service,
				data: `${this.directoryOf(service)}/${this.#hostOf(service)}.pglite`,
				remedy:
					"A power failure can destroy it. In production, set 'databases' to a PostgreSQL server.",
			});
		}
	}

	/** Warns of each service that names the schema of another, but is not in its database. */
	warnOfUnshared(telemetry: Telemetry): void {
		for (const [service, target] of this.#start.served) {
			const sharedBy = declarationOf(service, this.#options)?.sharedBy ?? [];
			const isApart =
				target?.engine === 'server'
					? target.isApart
					: sharedBy.some((other) => this.#hostOf(other) !== this.#hostOf(service));
			if (!isApart) continue;
			telemetry.log(
				'warn',
				'services that name one schema have separate databases, and share no tables',
				{
					service,
					sharedBy: sharedBy.join(', '),
					remedy:
						"To share them, restore a backup into a new data directory, or into `postgres({ url, layout: 'schema' })`. Otherwise give each service its own schema.",
				},
			);
		}
	}

	/** Warns of data that no service uses any more. */
	warnOfUnused(telemetry: Telemetry): void {
		const stateless = this.#options.services.filter(({ migrations }) => migrations === undefined);
		const dropped = this.#start.stored.filter(
			(data) =>
				isDatabase(data) && stateless.some(({ contract }) => contract.name === data.service),
		);
		for (const data of [...orphans(this.#start), ...dropped]) {
			telemetry.log('warn', 'no service of the app uses this data', {
				data: locationOf(data),
				remedy: `If it is no longer needed, ${removalOf(data)}.`,
			});
		}
	}

	/** The description of this process's directory, once its databases have records. */
	#updated(known: Description): Description {
		const {
			served,
			directories: { own, main },
		} = this.#start;
		const embedded = [...served.keys()].filter((name) => isEmbedded(served.get(name)?.engine));
		const usesOthers = own !== main && embedded.some((name) => this.directoryOf(name) !== own.path);
		// Given only the directory of an earlier version's process, a command must not separate it from its app.
		const mayBePart = own === main && embedded.length > 0 && isNamedLikeProcess(own.path);
		return {
			...known,
			format: usesOthers ? DESCRIPTION_FORMAT : known.format,
			databases: known.databases.filter((name) => !embedded.includes(name)),
			appDir: mayBePart ? known.appDir : this.#appDir,
		};
	}

	get #appDir(): string {
		const { own, main } = this.#start.directories;
		return relative(own.path, main.path) || '.';
	}

	#pgliteOf(service: string): ReturnType<typeof pgliteOf> | undefined {
		if (this.#start.served.get(service)?.engine !== 'pglite') return undefined;
		return pgliteOf(this.#app, service, this.#start.stored);
	}

	#hostOf(service: string): string {
		return pgliteOf(this.#app, service, this.#start.stored).hostedBy ?? service;
	}

	#stored(service: string, kind: StoredData['kind']): StoredData | undefined {
		return this.#start.stored.find((data) => data.service === service && data.kind === kind);
	}

	async #recordOf(service: string, target: Target): Promise<StorageRecord | undefined> {
		if (target.engine !== 'server')
			return { engine: target.engine, hostedBy: this.#pgliteOf(service)?.hostedBy };
		// A new database gets its id with its first migration.
		const { location, id } =
			target.id === undefined ? ((await inspect(service, this.#options)) ?? target) : target;
		return id === undefined ? undefined : { engine: 'server', location, id };
	}

	/** Writes a file that other processes may write at the same time, with the same content. */
	async #writeShared(path: string, name: string, text: string): Promise<void> {
		const { disk, random } = this.#options.host;
		const isOwn = path === this.#start.directories.own.path;
		await writeWhole(
			disk,
			path,
			name,
			text,
			0o600,
			isOwn ? 'new' : `new-${random.uint32().toString(36)}`,
		);
	}
}

/** `undefined` for an engine that does not report where it keeps data. */
async function targetOf(
	service: string,
	{ own, main }: Directories,
	options: StorageOptions,
): Promise<Target | undefined> {
	if (options.databases === undefined) {
		const engine = embeddedEngineOf(declarationOf(service, options));
		return { engine, location: `${main.path}/${service}.${engine}` };
	}
	if (isDatabaseGroup(options.databases))
		return { engine: 'replicated', location: `the replicated databases in ${own.path}` };
	const found = await inspect(service, options);
	return found && { engine: 'server', ...found };
}

async function inspect(service: string, options: StorageOptions) {
	const { databases } = options;
	if (isDatabaseGroup(databases)) return undefined;
	return databases?.inspect?.(service, declarationOf(service, options));
}

function embeddedEngineOf(declaration: DatabaseDeclaration | undefined): EmbeddedEngine {
	return declaration?.dialect === 'postgres' ? 'pglite' : 'sqlite';
}

function declarationOf(service: string, { services }: StorageOptions) {
	return services.find(({ contract }) => contract.name === service)?.database;
}
