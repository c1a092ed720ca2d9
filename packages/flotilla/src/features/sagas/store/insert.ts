import { lastingAddress, versionIn } from '../../../context/identity.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import { serverNow } from '../../../database/clocks/shared-clock.ts';
import { batched, rowSource } from '../../../database/rows/batched-rows.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { BatchKind, SqlSession } from '../../../host/database.ts';
import type { BegunSaga, OwnedSaga } from '../model/stored-saga.ts';
import type { Writes } from './rows.ts';

/**
 * Inserts a saga, which takes over the signals that have come before it. Returns false if a saga has its id.
 *
 * @param options.isExpectedNew Whether a row with its id is so unlikely that it may make the transaction run again.
 */
export async function insertSaga(
	t: Writes,
	saga: OwnedSaga,
	{ now, isExpectedNew }: { readonly now: Sql; readonly isExpectedNew: boolean },
): Promise<boolean> {
	const row = rowOf(saga);
	const statement = sql`
		${intoSagas}
		values (${row.id}, ${row.operation}, ${row.input}, ${row.schema_version}, ${row.context}, ${row.depth},
			${row.idempotency_key}, ${row.worker}, ${row.parent}, ${row.parent_run}, ${row.input_digest},
			${row.version}, ${row.since_version}, ${row.caller}, ${now}, ${now}, ${firstValues})
		on conflict (id) do update set operation = excluded.operation, input = excluded.input,
			schema_version = excluded.schema_version, context = excluded.context, depth = excluded.depth,
			idempotency_key = excluded.idempotency_key, worker = excluded.worker, parent = excluded.parent,
			parent_run = excluded.parent_run, input_digest = excluded.input_digest,
			version = excluded.version, since_version = excluded.since_version, caller = excluded.caller,
			began_at_ms = excluded.began_at_ms, changed_at_ms = excluded.changed_at_ms,
			state = 'running', wake_at_ms = 0
		where flotilla_sagas.state = 'expected'`;
	const insert = isExpectedNew ? batched(statement, { kind: newSagas, rows: [row] }) : statement;
	return (await t.run`${insert}`).changes > 0;
}

/** Inserts the row that holds the signals of a saga until it starts, or runs `onConflict`, which is a `do update`. */
export function expectedSaga(id: string, now: Sql, onConflict: Sql): Sql {
	return sql`
		insert into flotilla_sagas (id, operation, input, context, depth, idempotency_key, state, outcome, worker,
			epoch, run, wake_at_ms, failed_attempts, counted_attempts, error, began_at_ms, changed_at_ms, signals)
		values (${id}, '', '', '{}', 0, '', 'expected', '', '', 1, 1, ${now}, 0, 0, '', ${now}, ${now}, 1)
		on conflict (id) ${onConflict}`;
}

const intoSagas = sql`
	insert into flotilla_sagas (id, operation, input, schema_version, context, depth, idempotency_key, worker,
		parent, parent_run, input_digest, version, since_version, caller,
		began_at_ms, changed_at_ms, state, outcome, epoch, run, wake_at_ms, failed_attempts, counted_attempts, error)`;

const firstValues = sql`'running', '', 1, 1, 0, 0, 0, ''`;

function rowOf(saga: OwnedSaga) {
	const { id, operation, input, context, depth, worker } = saga;
	return {
		id,
		operation: lastingAddress(operation),
		version: versionIn(operation),
		since_version: saga.since ?? versionIn(operation),
		caller: saga.caller && JSON.stringify(saga.caller),
		input,
		schema_version: saga.schemaVersion,
		context,
		depth,
		idempotency_key: saga.idempotencyKey,
		worker,
		parent: saga.parent?.id,
		parent_run: saga.parent?.run,
		input_digest: saga.inputDigest,
	};
}

type SagaRow = ReturnType<typeof rowOf>;

const sagaRows = rowSource<SagaRow>({
	id: 'text',
	operation: 'text',
	input: 'text',
	schema_version: 'bigint',
	context: 'text',
	depth: 'bigint',
	idempotency_key: 'text',
	worker: 'text',
	parent: 'text',
	parent_run: 'bigint',
	input_digest: 'text',
	version: 'bigint',
	since_version: 'bigint',
	caller: 'text',
});

const newSagas: BatchKind<SagaRow> = {
	tables: ['flotilla_sagas'],
	write: (rows, dialect) => sql`
		${intoSagas}
		select id, operation, input, schema_version, context, depth, idempotency_key, worker, parent, parent_run, input_digest,
			version, since_version, caller, ${serverNow(dialect)}, ${serverNow(dialect)}, ${firstValues}
		from ${sagaRows(rows, dialect)}`,
};

/** Called when a saga has the id of a new one. @throws {FlotillaError} It is a saga of another command. */
export async function checkSameCommand(
	session: SqlSession,
	{ id, operation }: BegunSaga,
): Promise<void> {
	const { rows } = await session.query(sql`select operation from flotilla_sagas where id = ${id}`);
	const other = rows[0]?.operation;
	if (other === lastingAddress(operation)) return;
	const message = `The saga ${operation} did not start: its id '${givenId(id)}' belongs to a saga of ${other}. Give the ids of each command a prefix.`;
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', message, { effect: 'none' });
}
