import type { Context } from '../../../context/context.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { givenId } from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { SagaBatch } from '../../../service/saga-control.ts';
import type { DeferredResults } from '../../../work/deferred-results.ts';
import type { RecordKey } from '../../../work/idempotency-store.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import { sagaLimits } from '../limits.ts';
import { type Place, readPieces } from '../store/pieces.ts';
import { readState } from '../store/status.ts';
import { sagaNotFound } from './await-result.ts';

/** Begins the key of a stream, which is also the message that wakes its readers in other processes. */
export const streamPrefix = 'saga stream ';

/** Names a change of the stream of a saga for `DeferredResults`. */
export function streamKey(id: string): RecordKey {
	return { scope: 'saga', key: streamPrefix + id };
}

interface FollowParts {
	/** Reads from one snapshot, on the shard of the saga. */
	readonly read: <T>(work: (session: SqlSession) => Promise<T>) => Promise<T>;
	readonly results: DeferredResults;
	readonly cipher: ResultCipher;
	readonly context: Context;
}

/** The token of a reader that has no piece. */
const startToken = 'start';

/** Implements `sagaStream`. It holds one page, and reads the next when its consumer has taken that. */
export async function* followStream(
	command: Operation,
	{ id, token }: { readonly id: string; readonly token: string | undefined },
	{ read, results, cipher, context }: FollowParts,
): AsyncGenerator<SagaBatch<unknown>> {
	let place = placeOf(token);
	let told: SagaBatch<unknown>['state'] | undefined;
	for (;;) {
		using waiting = results.watch(streamKey(id), context);
		const { saga, isFromStart, batches } = await read(async (session) => ({
			saga: await readState(session, id, lastingAddress(command.address)),
			...(await readPieces(session, id, place)),
		}));
		if (saga === undefined) throw sagaNotFound(command, givenId(id), context);
		const isLastPage = batches.length < sagaLimits.pageBatches;
		const isRetracted = isFromStart && place !== undefined;
		if (isFromStart) place = undefined;
		for (const batch of batches) {
			const reset = place === undefined;
			// Only the last batch of a stream says that its saga has ended.
			told = saga.hasEnded && !(isLastPage && batch === batches.at(-1)) ? 'running' : saga.state;
			place = batch;
			const pieces = await piecesOf(command, cipher.decrypt(batch.value));
			yield { token: tokenOf(place), reset, pieces, state: told };
		}
		if (batches.length === 0 && (isRetracted || told !== saga.state)) {
			told = saga.state;
			yield { token: tokenOf(place), reset: place === undefined, pieces: [], state: told };
		}
		if (isLastPage && saga.hasEnded) return;
		const why = isLastPage ? await waiting.changed : 'recheck';
		const { reason } = context.cancellation;
		if (reason === undefined && why !== 'leave') continue;
		const message = `The stream of the saga ${givenId(id)} is no longer read here. Resume it with the last token.`;
		throw new FlotillaError(reason?.code ?? 'FLOTILLA_UNAVAILABLE', message, { cause: reason });
	}
}

async function piecesOf({ pieces, address }: Operation, json: string): Promise<unknown[]> {
	const values: unknown[] = [];
	for (const stored of JSON.parse(json)) {
		const checked = await (pieces as NonNullable<typeof pieces>).check(stored);
		if (checked.issues !== undefined) {
			const message = `A stored piece does not match the \`pieces\` of ${address}: ${checked.issues[0]?.message}.`;
			throw new FlotillaError('FLOTILLA_OUTPUT_INVALID', message, { effect: 'none' });
		}
		values.push(checked.value);
	}
	return values;
}

function tokenOf(place: Place | undefined): string {
	return place === undefined ? startToken : `${place.number}.${place.mark}`;
}

function placeOf(token: string | undefined): Place | undefined {
	if (token === undefined || token === '' || token === startToken) return undefined;
	const [, number, mark] = /^([1-9]\d{0,14})\.([0-9a-f]{16})$/.exec(token) ?? [];
	if (mark !== undefined) return { number: Number(number), mark };
	throw new FlotillaError('FLOTILLA_POSITION_INVALID', "This is no token of a saga's stream.");
}
