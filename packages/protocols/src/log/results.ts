import type { Effects } from '../core/core.ts';
import type { Decided, LogEffects, Piece, PieceRequest, Rejection, Snapshot } from './protocol.ts';

/** Collects the effects that a replicated log has besides records and messages. */
export class Results {
	restore: Snapshot | undefined;
	readonly decided: Decided[] = [];
	readonly readable: { id: string; index: number }[] = [];
	readonly rejected: Rejection[] = [];
	readonly piecesToLoad: PieceRequest[] = [];
	readonly piecesToStore: Piece[] = [];

	drain<M, R>({ records, startsOver, messages, wakeAtMs }: Effects<M, R>): LogEffects<M, R> {
		const { restore } = this;
		this.restore = undefined;
		return {
			records,
			startsOver,
			messages,
			wakeAtMs,
			restore,
			decided: take(this.decided),
			readable: take(this.readable),
			rejected: take(this.rejected),
			piecesToLoad: take(this.piecesToLoad),
			piecesToStore: take(this.piecesToStore),
		};
	}
}

function take<T>(items: T[]): readonly T[] {
	return items.length === 0 ? [] : items.splice(0);
}
