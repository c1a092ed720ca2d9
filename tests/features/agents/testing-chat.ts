import type { Client } from 'flotilla';
import type { Desk, Piece } from './desk.ts';

/** Follows an answer as a page would. */
export class Chat {
	pieces: readonly Piece[] = [];
	state = '';
	token: string | undefined;

	get text(): string {
		return this.pieces.filter((piece) => typeof piece === 'string').join('');
	}

	get requests(): readonly Exclude<Piece, string>[] {
		return this.pieces.filter((piece) => typeof piece !== 'string');
	}

	/** Reads until a condition holds or the stream ends, and disconnects. */
	async read(desk: Pick<Client<typeof Desk>, 'follow'>, id: string, until = (): boolean => false) {
		if (until()) return;
		for await (const { token, reset, pieces, state } of desk.follow({ id, token: this.token })) {
			this.pieces = reset ? pieces : [...this.pieces, ...pieces];
			[this.token, this.state] = [token, state];
			if (until()) return;
		}
	}
}
