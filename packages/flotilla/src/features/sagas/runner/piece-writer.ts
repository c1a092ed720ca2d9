import type { Operation } from '../../../contract/compile-operations.ts';
import { storedJson } from '../../../contract/stored-json.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../../host/clock.ts';
import type { Limits } from '../../../limits.ts';
import { sagaLimits } from '../limits.ts';

/** The stream of one saga, as its owner changes it. */
export interface PieceStore {
	readonly command: Operation;
	/** Commits a batch of a step: a list as JSON. */
	append(step: string, batch: string): Promise<void>;
	/** Takes back what earlier attempts of a step have written. */
	retract(step: string): Promise<void>;
}

interface PieceWriterParts {
	readonly clock: Clock;
	readonly limits: Limits;
}

/** The `write` of a step whose command has no `pieces`. */
export function writeUndeclared(): never {
	throw invalidPiece('its command declares no `pieces` in the contract');
}

/** Collects the pieces of one attempt of a step, and commits them in batches, one at a time. */
export class PieceWriter {
	readonly #step: string;
	readonly #store: PieceStore;
	readonly #parts: PieceWriterParts;
	/** As JSON. */
	#waiting: string[] = [];
	#length = 0;
	#state: 'open' | 'ended' | 'abandoned' = 'open';
	/** Set from the first waiting piece until its commit has ended. */
	#timer: Timer | undefined;
	#committing: Promise<void> | undefined;
	#failure: { readonly error: unknown } | undefined;

	constructor(step: string, store: PieceStore, parts: PieceWriterParts) {
		this.#step = step;
		this.#store = store;
		this.#parts = parts;
	}

	/** Implements `write` of a step. */
	readonly write = (piece: unknown): void => {
		// Code that ignores its signal may outlive its attempt.
		if (this.#state === 'abandoned') return;
		if (this.#state === 'ended') throw invalidPiece(`the step '${this.#step}' had ended`);
		if (this.#failure !== undefined) throw this.#failure.error;
		const schema = this.#store.command.pieces ?? writeUndeclared();
		const stored = storedJson(schema, piece, this.#parts.limits, 'sagaValueLength');
		if ('problem' in stored) throw invalidPiece(stored.problem);
		if (piece === undefined) throw invalidPiece('it is undefined');
		this.#length += stored.json.length + 1;
		if (this.#length > sagaLimits.stepPiecesLength) {
			throw invalidPiece(
				`the step '${this.#step}' has written more than ${sagaLimits.stepPiecesLength} characters`,
			);
		}
		this.#waiting.push(stored.json);
		this.#commitSoon();
	};

	/** Commits the rest. Rejects if any batch may be missing. */
	async end(): Promise<void> {
		await this.#stop('ended');
		await this.#commit();
		if (this.#failure !== undefined) throw this.#failure.error;
	}

	/** Drops the rest, which the retry would take back. */
	abandon(): Promise<void> | undefined {
		this.#waiting = [];
		return this.#stop('abandoned');
	}

	#stop(state: 'ended' | 'abandoned'): Promise<void> | undefined {
		this.#state = state;
		this.#timer?.cancel();
		return this.#committing;
	}

	#commitSoon(): void {
		this.#timer ??= this.#parts.clock.setTimer(sagaLimits.batchDelayMs, () => {
			this.#committing = this.#commit().then(() => {
				this.#timer = undefined;
				if (this.#state === 'open' && this.#waiting.length > 0) this.#commitSoon();
			});
		});
	}

	/** Never rejects. After a failure it commits nothing, so that the stream has no gap. */
	async #commit(): Promise<void> {
		try {
			for (const batch of batchesOf(this.#waiting.splice(0))) {
				if (this.#failure !== undefined || this.#state === 'abandoned') return;
				await this.#store.append(this.#step, `[${batch.join(',')}]`);
			}
		} catch (error) {
			this.#failure = { error };
		}
	}
}

function* batchesOf(pieces: readonly string[]): Iterable<readonly string[]> {
	let batch: string[] = [];
	let length = 0;
	for (const piece of pieces) {
		if (batch.length > 0 && length + piece.length > sagaLimits.batchLength) {
			yield batch;
			[batch, length] = [[], 0];
		}
		batch.push(piece);
		length += piece.length + 1;
	}
	if (batch.length > 0) yield batch;
}

/** It fails the saga at once: each retry would pay for the same source of pieces, and fail alike. */
function invalidPiece(problem: string): FlotillaError {
	return new FlotillaError('FLOTILLA_OUTPUT_INVALID', `A piece was not written: ${problem}.`, {
		details: { mustNotRepeat: true },
	});
}
