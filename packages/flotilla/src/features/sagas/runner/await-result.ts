import { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import type { DeferredResults } from '../../../work/deferred-results.ts';
import type { RecordKey } from '../../../work/idempotency-store.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import { readResponse, type SagaResponse, settledOf } from '../model/response.ts';
import { readEnd } from '../store/status.ts';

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
	const saga = await readEnd(session, id, lastingAddress(command.address));
	// Earlier releases stored no response.
	if (saga === undefined || (saga.hasEnded && saga.response === undefined))
		throw sagaNotFound(command, givenId(id));
	if (!saga.hasEnded) return undefined;
	return readResponse(cipher.decrypt(saga.response as string), saga.version);
}

/** @param reader Its caller gets this error as it is, instead of `FLOTILLA_HANDLER_FAILED`. */
export function sagaNotFound({ address }: Operation, id: string, reader?: Context): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_SAGA_NOT_FOUND',
		`${address} has no saga with the id '${id}'.`,
		reader instanceof CallContext ? { details: { operation: reader.operation.address } } : {},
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
