import { overlap } from '../../../call/operation-versions.ts';
import type { Context } from '../../../context/context.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { DeclaredError } from '../../../contract/declared-error.ts';
import { checkNow } from '../../../contract/schema.ts';
import { withoutSecrets } from '../../../contract/secret-fields.ts';
import { sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { recordedError } from '../../../errors/recorded-errors.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { SagaStatus } from '../../../service/saga-control.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import { succeeded } from '../../../work/command-record.ts';
import type { DeferredResults } from '../../../work/deferred-results.ts';
import type { RecordKey } from '../../../work/idempotency-store.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import { stepStateOf } from '../model/stored-names.ts';
import type { SagaResponse } from '../store/respond.ts';
import { shownState } from '../store/shown-state.ts';

/** Implements `sagaStatus`. It leaves the values of the steps in the database, because they may be large. */
export async function readStatus(session: SqlSession, id: string): Promise<SagaStatus | undefined> {
	const found = await session.query(sql`
		select state, ${shownState} as shown from flotilla_sagas where id = ${id} and state <> 'expected'`);
	const [saga] = found.rows;
	if (saga === undefined) return undefined;
	const { rows } = await session.query(sql`
		select step, state, at_ms from flotilla_saga_steps
		where saga = ${id} and state <> 'patched' order by number`);
	const isRunning = saga.shown === 'waiting' || saga.shown === 'retrying';
	return {
		state: isRunning ? 'running' : (saga.shown as SagaStatus['state']),
		hasEnded: saga.state === 'ended',
		steps: rows.map((row) => ({
			name: String(row.step),
			state: stepStateOf(row.state) as SagaStatus['steps'][number]['state'],
			atMs: Number(row.at_ms),
		})),
	};
}

/** Names the end of a saga for `DeferredResults`. */
export function endKey(id: string): RecordKey {
	return { scope: 'saga', key: `saga ${id}` };
}

/** Implements `sagaResult`: waits until a saga has ended, or the caller has left. */
export async function awaitResult(
	versions: ServedVersions,
	id: string,
	parts: {
		readonly database: Database;
		readonly results: DeferredResults;
		readonly cipher: ResultCipher;
		readonly context: Context;
	},
): Promise<unknown> {
	const { database, results, context, cipher } = parts;
	const command = versions.current;
	for (;;) {
		using waiting = results.watch(endKey(id), context);
		const response = await database.snapshot((session) =>
			findResponse(session, { command, id, cipher }),
		);
		if (response !== undefined) return resultOf(versions, givenId(id), response);
		const why = await waiting.changed;
		const { reason } = context.cancellation;
		if (reason === undefined && why !== 'leave') continue;
		const message = `The saga ${id} is still running, but its result is no longer awaited.`;
		throw new FlotillaError(reason?.code ?? 'FLOTILLA_UNAVAILABLE', message, { cause: reason });
	}
}

async function findResponse(
	session: SqlSession,
	{
		command,
		id,
		cipher,
	}: { readonly command: Operation; readonly id: string; readonly cipher: ResultCipher },
): Promise<SagaResponse | undefined> {
	const { rows } = await session.query(sql`
		select state, response, version from flotilla_sagas
		where id = ${id} and operation = ${lastingAddress(command.address)}`);
	const [saga] = rows;
	// Earlier releases stored no response.
	if (saga === undefined || (saga.state === 'ended' && saga.response === null))
		throw sagaNotFound(command, givenId(id));
	if (saga.state !== 'ended') return undefined;
	return readResponse(cipher.decrypt(String(saga.response)), Number(saga.version));
}

/** @param version That of its saga, in which a response without one was made. */
export function readResponse(json: string, version: number): SagaResponse {
	return { versions: { since: version, version }, ...JSON.parse(json) };
}

export function sagaNotFound({ address }: Operation, id: string): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_SAGA_NOT_FOUND',
		`${address} has no saga with the id '${id}'.`,
	);
}

function resultOf(versions: ServedVersions, id: string, response: SagaResponse): unknown {
	const settled = settledOf(versions, response);
	if ('value' in settled) return settled.value;
	if ('error' in settled) throw settled.error;
	const code = settled.ofVersion ? 'FLOTILLA_RESULT_OF_OTHER_VERSION' : 'FLOTILLA_OUTPUT_INVALID';
	throw new FlotillaError(code, `The result of the saga ${id} ${settled.problem}.`, {
		effect: 'none',
	});
}

/** A schema does not show another unit, so a response of another major version needs a conversion, or the proof that there is none. */
function inCurrentVersion(
	versions: ServedVersions,
	response: SagaResponse,
): SagaResponse | undefined {
	const { current, version, responseSince: since } = versions;
	if (response.versions === undefined || overlap(response.versions, { since, version }))
		return response;
	if (response.outcome === succeeded && current.output === undefined) return response;
	return versions.currentResponse(response.versions.version, response);
}

/** Reads the response of a saga by the contract of its command. A problem is the rest of a sentence. */
export function settledOf(
	versions: ServedVersions,
	stored: SagaResponse,
):
	| { readonly value: unknown }
	| { readonly error: DeclaredError | FlotillaError }
	| { readonly problem: string; readonly ofVersion?: number } {
	const command = versions.current;
	const stopped = recordedError(command.address, stored);
	if (stopped !== undefined) return { error: stopped };
	const response = inCurrentVersion(versions, stored);
	if (response === undefined) {
		const ofVersion = stored.versions?.version ?? 1;
		const remedy =
			ofVersion < command.version ? ': give `olderVersion` the conversion `recorded`' : '';
		return {
			problem: `is of version ${ofVersion} of the contract, and nothing converts it${remedy}`,
			ofVersion,
		};
	}
	const { outcome, value } = response;
	const schema = outcome === succeeded ? command.output : command.errors.get(outcome)?.data;
	const checked = schema === undefined ? { value } : checkNow(schema, value);
	if (checked.issues !== undefined) {
		const { path, message } = withoutSecrets(command, checked.issues)[0] ?? {};
		return { problem: `does not match the contract (${path || 'the value'}: ${message})` };
	}
	if (outcome === succeeded) return { value: checked.value };
	return { error: new DeclaredError(command.address, outcome, checked.value) };
}
