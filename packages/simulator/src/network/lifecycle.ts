import type { ConnectionEnd } from './connection-end.ts';

/** The start and the close of a byte stream or channel. Its handlers hear of the close once, and last. */
export class Lifecycle<Handlers extends { closed(error?: Error): void }> {
	state: 'waiting' | 'started' | 'closing' | 'closed' = 'waiting';
	handlers: Handlers | undefined;
	/** The reason why the connection broke. */
	lost: string | undefined;
	readonly #end: ConnectionEnd;
	readonly #dropBuffers: () => void;
	#destroyedHere = false;

	constructor(end: ConnectionEnd, dropBuffers: () => void) {
		this.#end = end;
		this.#dropBuffers = dropBuffers;
	}

	/** Whether no events can follow, except perhaps `closed`. */
	get isOver(): boolean {
		return this.state === 'closing' || this.state === 'closed' || !this.#end.process.alive;
	}

	/** @returns Whether data may flow. */
	start(handlers: Handlers): boolean {
		if (this.handlers !== undefined || this.state === 'closed') {
			throw new TypeError('A byte stream or channel is started exactly once.');
		}
		this.handlers = handlers;
		if (this.state === 'waiting') this.state = 'started';
		else this.#closeSoon();
		return this.state === 'started';
	}

	destroy(received: { readonly unread: boolean }): void {
		if (this.isOver) return;
		this.#destroyedHere = true;
		this.#end.abort(received);
		this.finish();
	}

	/** Closes in a later event, because the owner may not be ready for `closed` yet. */
	finish(): void {
		if (this.state === 'started') this.#closeSoon();
		this.state = 'closing';
	}

	close(): void {
		if (this.state === 'closed') return;
		this.state = 'closed';
		this.#dropBuffers();
		const { host, port } = this.#end.remote;
		const message = `The connection with ${host}:${port} broke: ${this.lost}.`;
		const hasBroken = this.lost !== undefined && !this.#destroyedHere;
		this.handlers?.closed(hasBroken ? new Error(message) : undefined);
	}

	#closeSoon(): void {
		const { medium, process } = this.#end;
		medium.kernel.after(0, process, 'closed', this.lost ?? '', () => this.close());
	}
}
