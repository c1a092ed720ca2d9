import { Duplex } from 'node:stream';
import type { PGlite } from '@electric-sql/pglite';
import { serialize } from 'pg-protocol';
import type { LockWaits } from './lock-waits.ts';

/** Leaves nothing of the previous client. */
const RESET = [serialize.sync(), serialize.query('rollback'), serialize.query('discard all')];

/** A socket for `pg` to the only session of PGlite. Each write must hold whole messages. */
export class SessionSocket extends Duplex {
	readonly #pglite: PGlite;
	readonly #lockWaits: LockWaits;

	constructor(pglite: PGlite, lockWaits: LockWaits) {
		super();
		this.#pglite = pglite;
		this.#lockWaits = lockWaits;
	}

	connect(): void {
		this.#exchange(RESET).then(
			() => this.emit('connect'),
			(error: Error) => this.destroy(error),
		);
	}

	setNoDelay(): void {}

	setKeepAlive(): void {}

	override _read(): void {}

	override _write(messages: Buffer, _encoding: string, done: (error?: Error) => void): void {
		// PGlite responds at once. A busy client would keep the event loop from timers and sockets.
		setImmediate(() => {
			if (this.destroyed) return done();
			this.#exchange([messages]).then((response) => {
				if (response.length > 0) this.push(response);
				done();
			}, done);
		});
	}

	async #exchange(requests: readonly Uint8Array[]): Promise<Buffer> {
		const chunks: Buffer[] = [];
		// The data is a view of WebAssembly's memory.
		const onRawData = (data: Uint8Array): void => void chunks.push(Buffer.from(data));
		for (const request of requests) {
			this.#lockWaits.beginRequest(performance.now());
			await this.#pglite.execProtocolRawStream(request, { onRawData });
		}
		return Buffer.concat(chunks);
	}
}
