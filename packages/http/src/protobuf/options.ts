import { type Bound, malformed, tooLarge } from '../rejections.ts';

/** The limits and the strictness of a decoder. */
export interface DecodeOptions {
	/** The deepest nesting of messages. The outermost message has depth 1. */
	readonly depth: number;
	/** The most fields, list items and map entries in all messages together. Unlimited by default. */
	readonly entries?: Bound;
	/** The most messages, including the outermost one. Unlimited by default. */
	readonly messages?: number;
	/** The most unknown fields in all messages together. Every decoder of bytes skips them. Unlimited by default. */
	readonly unknownFields?: Bound;
	/**
	 * By default a decoder rejects duplicate fields, wrong wire types, unknown fields of JSON, invalid UTF-8, and numbers
	 * that JSON cannot represent. A tolerant one skips such fields and keeps the last duplicate. It also replaces invalid
	 * UTF-8, rounds large integers, and accepts NaN and the infinities.
	 */
	readonly isTolerant?: boolean;
}

/** Counts the parts of one message against its limits. */
export class DecodeBudget {
	readonly #depthMax: number;
	readonly #entriesMax: Bound | undefined;
	readonly #messagesMax: number;
	readonly #unknownFieldsMax: Bound | undefined;
	#unknownFields = 0;
	#entries = 0;
	#messages = 0;

	constructor({ depth, entries, messages = Infinity, unknownFields }: DecodeOptions) {
		this.#depthMax = depth;
		this.#entriesMax = entries;
		this.#messagesMax = messages;
		this.#unknownFieldsMax = unknownFields;
	}

	countMessage(depth: number): void {
		if (depth > this.#depthMax) unreadable(`it has more than ${this.#depthMax} levels`);
		if (++this.#messages > this.#messagesMax) {
			unreadable(`it has more than ${this.#messagesMax} messages`);
		}
	}

	countUnknownField(): void {
		const bound = this.#unknownFieldsMax;
		if (bound && ++this.#unknownFields > bound.max) throw tooLarge(bound, 'unknown fields');
	}

	countEntry(): void {
		const bound = this.#entriesMax;
		if (bound && ++this.#entries > bound.max) throw tooLarge(bound, 'fields and items');
	}
}

export function unreadable(reason: string): never {
	malformed(`The message cannot be read: ${reason}.`);
}
