import type { ServerResponse } from 'node:http';
import { endOfTurn } from 'flotilla/internal';

type Response = Pick<
	ServerResponse,
	'write' | 'destroyed' | 'writableEnded' | 'writableLength' | 'writableHighWaterMark'
>;

/**
 * Writes the pieces of a stream that come in one turn as one chunk: a chunk costs more than a small item does. It keeps no
 * more than the response would buffer, and nothing beyond the turn.
 */
export class TurnWriter {
	readonly #response: Response;
	/** All texts, or all bytes. */
	#pieces: (string | Uint8Array)[] = [];
	#length = 0;
	#isScheduled = false;

	constructor(response: Response) {
		this.#response = response;
	}

	/** Whether the next piece begins a chunk. */
	get isEmpty(): boolean {
		return this.#pieces.length === 0;
	}

	/** Returns `false` if the caller must wait until the response has drained, as `response.write` does. */
	write(piece: string | Uint8Array): boolean {
		this.#pieces.push(piece);
		this.#length += piece.length;
		const { writableLength, writableHighWaterMark } = this.#response;
		if (this.#length + writableLength >= writableHighWaterMark) return this.flush();
		if (!this.#isScheduled) {
			this.#isScheduled = true;
			endOfTurn(this.#endTurn);
		}
		return true;
	}

	/** Writes at once. Call it before the end of the response. */
	flush(): boolean {
		const pieces = this.#pieces;
		if (pieces.length === 0) return true;
		this.#pieces = [];
		this.#length = 0;
		if (this.#response.destroyed || this.#response.writableEnded) return false;
		// A socket takes several times as long to encode a long text itself.
		const chunk =
			typeof pieces[0] === 'string'
				? Buffer.from(pieces.join(''))
				: Buffer.concat(pieces as Uint8Array[]);
		return this.#response.write(chunk);
	}

	readonly #endTurn = (): void => {
		this.#isScheduled = false;
		this.flush();
	};
}
