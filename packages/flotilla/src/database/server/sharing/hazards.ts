import type { FunctionCall } from '../../../sql/description.ts';

/** Why something may behave differently in a transaction of the server that it shares with others. */
export type Hazard =
	/** It reads the time at which the transaction began. */
	| 'time'
	/** It reads or changes other state of the transaction: its id, settings, locks, cursors or notifications. */
	| 'transaction'
	/** The server checks it only at COMMIT, so a neighbor could see or repair an invalid state. */
	| 'deferred'
	/** It leaves state in the session, which outlasts the transaction. */
	| 'session'
	/** It may do any of these. */
	| 'unknown';

function words(text: string): ReadonlySet<string> {
	return new Set(text.split(/\s+/));
}

/**
 * Functions of the server and of common extensions that give a member of a group a result which it could have got alone.
 * The catalogue adds all that are immutable. A group begins after its members were called, so its date is a right one.
 */
export const SHAREABLE: ReadonlySet<string> =
	words(`abs age array_agg array_length array_position array_to_json array_to_string avg bool_and bool_or
	btrim cardinality ceil char_length clock_timestamp concat concat_ws convert_from convert_to count current_catalog
	current_database current_date current_role current_schema current_schemas current_setting current_user date date_add
	date_bin date_part date_subtract date_trunc decode encode enum_first enum_last enum_range extract floor format
	gen_random_uuid generate_series hashtext hashtextextended json_agg json_array_elements json_array_elements_text
	json_build_array json_build_object json_each json_each_text json_object_agg json_populate_record
	json_populate_recordset json_to_record json_to_recordset jsonb_agg jsonb_array_elements jsonb_array_elements_text
	jsonb_build_array jsonb_build_object jsonb_each jsonb_each_text jsonb_object_agg jsonb_populate_record
	jsonb_populate_recordset jsonb_to_record jsonb_to_recordset jsonb_to_tsvector lag left length lower ltrim make_timestamptz
	max md5 min nextval octet_length pg_column_size pg_get_serial_sequence pg_sleep pg_trigger_depth pg_typeof phraseto_tsquery
	plainto_tsquery position quote_ident quote_literal quote_nullable random replace right round row_number row_to_json
	rtrim session_user starts_with statement_timestamp string_agg substr substring sum
	suppress_redundant_updates_trigger time timeofday timestamp timestamptz timezone to_char to_date to_json to_jsonb
	to_number to_timestamp to_tsquery to_tsvector ts_headline tsvector_update_trigger unnest upper user uuidv4 uuidv7
	websearch_to_tsquery

	gen_random_bytes gen_salt pgp_pub_encrypt pgp_sym_encrypt similarity_op strict_word_similarity_commutator_op
	strict_word_similarity_op unaccent uuid_generate_v1 uuid_generate_v1mc uuid_generate_v4
	word_similarity_commutator_op word_similarity_op`);

/** The platform has written them for groups. It takes positions only in the last statement of one. */
const OF_PLATFORM = words('flotilla_take_positions flotilla_settle_log');

const TIME = words(
	'now current_timestamp current_time localtimestamp localtime transaction_timestamp moddatetime',
);

/** Further functions of the server that the platform itself calls. They depend on the transaction at most. */
const OF_TRANSACTION = words(
	'pg_advisory_xact_lock pg_backend_pid pg_notify pg_table_is_visible setval to_regclass txid_current txid_current_snapshot',
);

/** The functions of the server that change the session. */
const SESSION = words(
	'pg_advisory_lock pg_advisory_lock_shared pg_try_advisory_lock pg_try_advisory_lock_shared set_config',
);

/** The functions of the server that run a query which they get as a value. */
const RUNS_QUERY = /_to_xml|^ts_(?:stat|rewrite)$/;

/** The server reads this word in a date as the time of the transaction, and ignores much around it, as in `now()`. */
const NOW = /(?<![a-z])now(?![a-z])/i;

/** The columns that show which transaction and which of its statements has written a row. */
const SYSTEM_COLUMNS = words('xmin xmax cmin cmax');

export function isPlatformFunction({ name }: Pick<FunctionCall, 'name'>): boolean {
	return OF_PLATFORM.has(name);
}

/**
 * The hazard of a function whose code cannot be read, and that is not immutable.
 *
 * @param isBuiltIn Whether it is a part of the server, instead of an extension.
 */
export function hazardOfFunction(call: FunctionCall, isBuiltIn: boolean): Hazard | undefined {
	const { name, constants } = call;
	if (SHAREABLE.has(name)) return undefined;
	if (TIME.has(name)) return 'time';
	if (!isBuiltIn || RUNS_QUERY.test(name)) return 'unknown';
	const isLocalSetting = name === 'set_config' && constants[2] === 'true';
	return SESSION.has(name) && !isLocalSetting ? 'session' : 'transaction';
}

/** Whether the server has a function of this name whose hazard is known without the catalogue. */
export function isKnownByName({ name }: FunctionCall): boolean {
	return SHAREABLE.has(name) || TIME.has(name) || OF_TRANSACTION.has(name);
}

export function mayMeanNow(text: string): boolean {
	return NOW.test(text);
}

export function isSystemColumn(name: string): boolean {
	return SYSTEM_COLUMNS.has(name);
}

/** The meaning of each hazard for operators, and its remedy. */
export const hazardWords: Readonly<
	Record<Hazard, { readonly reason: string; readonly remedy: string }>
> = {
	time: {
		reason: 'would give all transactions of a group the same time',
		remedy:
			'Use clock_timestamp(), or declare `database: { sharedNow: true }` if equal times are harmless.',
	},
	transaction: {
		reason: 'depends on the transaction, which a group shares',
		remedy: 'Do without it in transactions that are frequent.',
	},
	deferred: {
		reason: 'is checked only at the commit',
		remedy:
			'Make it `initially immediate`, and defer it with `set constraints` where a transaction needs that.',
	},
	session: {
		reason: 'changes the session, which a group shares',
		remedy: 'Do without it in transactions that are frequent.',
	},
	unknown: {
		reason: 'cannot be proved independent of the transaction',
		remedy:
			'Use plain SQL or PL/pgSQL without `execute`, cursors and temporary tables, in transactions that are frequent.',
	},
};
