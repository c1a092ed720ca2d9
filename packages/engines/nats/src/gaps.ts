import type { JetStreamManager, JsMsg, StreamInfo } from '@nats-io/jetstream';
import type { FollowOptions } from 'flotilla/engine';

/** Notices the messages that a stream has removed before the reader of one subject got them. */
export class Gaps {
	readonly #subject: string;
	/** Every sequence number up to this one was read, belongs to another subject, or has been reported. */
	#known: number | undefined;

	constructor(subject: string) {
		this.#subject = subject;
	}

	/** @param sequence That of the cursor; `undefined` for a new reader, which has missed nothing. */
	begin({ state }: StreamInfo, sequence: number | undefined): void {
		const read = Math.max(this.#known ?? 0, sequence ?? state.first_seq - 1);
		// A stream that was recreated gives its numbers again.
		this.#known = read > state.last_seq ? state.first_seq - 1 : read;
	}

	/**
	 * Called with each batch.
	 *
	 * @param skippedTo For an empty batch, the number up to which the server has searched the stream.
	 */
	async check(
		{
			manager,
			stream,
			onDropped,
		}: { readonly manager: JetStreamManager; readonly stream: string } & Pick<
			FollowOptions,
			'onDropped'
		>,
		messages: readonly JsMsg[],
		skippedTo: number,
	): Promise<void> {
		const known = Math.max(0, this.#known ?? 0);
		const numbers = messages.map(({ seq }) => seq).filter((seq) => seq > known);
		const last = numbers.at(-1) ?? Math.max(known, skippedTo);
		let removedTo = 0;
		if (messages.length === 0 || last - known > numbers.length) {
			const { state, config } = await manager.streams.info(stream);
			// Messages may have been removed after this batch was sent, or within it.
			removedTo = messages.length === 0 ? state.first_seq - 1 : Math.min(state.first_seq - 1, last);
			const count = removedTo - known - numbers.filter((seq) => seq <= removedTo).length;
			const isAlone = config.subjects?.join() === this.#subject;
			const doubt = isAlone ? '' : ' The number includes those of its other subjects.';
			if (count > 0)
				onDropped?.(
					count,
					`The stream ${stream} has removed them.${doubt} Raise its limits, and ask the publisher to send them again.`,
				);
		}
		this.#known = Math.max(last, removedTo);
	}
}
