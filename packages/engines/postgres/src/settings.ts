import { hostLimits } from 'flotilla/internal';

/**
 * After this time the server ends a transaction whose client has stopped, and releases its locks before others give up
 * on them. A transaction awaits only its statements, so a running process is never idle for so long.
 */
const IDLE_IN_TRANSACTION_MS = hostLimits.preparedWaitMs - 1_000;

/** Run-time parameters of the server by name. Null is the value of the server, the database or the role. */
export type Settings = Readonly<Record<string, string | number | null>>;

/** The parameters that older servers lack. */
const RECENT: ReadonlySet<string> = new Set(['idle_session_timeout', 'transaction_timeout']);

export interface SettingsOptions {
	readonly url: string;
	/** The schema of the platform's tables, and of those of a portable service. Default: the role's search path decides. */
	readonly schema?: string;
	/** For a service that declares PostgreSQL: the result of `searchPathFor`. */
	readonly searchPath?: string;
	readonly statementTimeoutMs: number;
	/** Replace the usual settings. */
	readonly settings?: Settings;
}

/** For migrations, and for a server without timers. */
export const UNLIMITED: Settings = {
	statement_timeout: 0,
	lock_timeout: 0,
	idle_in_transaction_session_timeout: 0,
	transaction_timeout: 0,
};

/** The settings that every statement of a service relies on. */
export function settingsOf(options: SettingsOptions): Settings {
	const path = searchPathOf(options);
	return {
		...(path !== undefined && { search_path: path }),
		statement_timeout: options.statementTimeoutMs,
		lock_timeout: hostLimits.preparedWaitMs,
		idle_in_transaction_session_timeout: IDLE_IN_TRANSACTION_MS,
		// A transaction that is sent just when the server ends the session has an unknown outcome.
		idle_session_timeout: 0,
		// Settings of the server or the role must not change how values are printed.
		bytea_output: 'hex',
		extra_float_digits: 3,
		DateStyle: 'ISO',
		IntervalStyle: 'postgres',
		// A serializable transaction that scans a small table conflicts with all its writers.
		enable_seqscan: 'off',
		// Without a matching index, the plan looks expensive enough for the JIT compiler, which takes longer.
		jit: 'off',
		...options.settings,
	};
}

function searchPathOf({ url, schema, searchPath }: SettingsOptions): string | undefined {
	return searchPath ?? new URL(url).searchParams.get('search_path') ?? (schema && `"${schema}"`);
}

/** The settings of migrations and of the platform's other changes of tables, which go into the first schema of the path. */
export function migrationSettingsOf({
	schema,
	searchPath,
}: Pick<SettingsOptions, 'schema' | 'searchPath'>): Settings {
	return searchPath === undefined
		? UNLIMITED
		: { ...UNLIMITED, search_path: `"${schema}", ${searchPath}` };
}

const SET_IN_SESSION = `pg_settings where source = 'session' and name !~ '^transaction_(isolation|read_only|deferrable)$'`;

/** Returns the settings that SET has changed, as JSON. Behind a pooler they belong to other clients. */
export const SAVING: string = `select coalesce(json_object_agg(name, setting), '{}')::text from ${SET_IN_SESSION}`;

/** Takes that JSON, and undoes the SET statements since then, which would outlast their transaction. */
export const RESTORING: string = `select set_config(name, $1::text::json ->> name, false) from ${SET_IN_SESSION}`;

/**
 * Returns a query that applies settings. It also makes commits durable, even if the default of the server is not.
 *
 * @param isLocal Whether they end with the transaction, or an SQL expression that decides it.
 */
export function applying(settings: Settings, isLocal: boolean | string): string {
	const calls = Object.entries(settings).map(([name, value]) => {
		const text = value === null ? 'null' : `'${String(value).replaceAll("'", "''")}'`;
		const call = `set_config('${name}', ${text}, ${isLocal})`;
		if (!RECENT.has(name)) return call;
		return `case when current_setting('${name}', true) is not null then ${call} end`;
	});
	return `select ${calls.join(', ')}, case when current_setting('synchronous_commit') = 'off' then set_config('synchronous_commit', 'on', ${isLocal}) end`;
}
