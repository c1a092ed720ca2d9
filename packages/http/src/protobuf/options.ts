import { malformed } from '../rejections.ts';

/** The limits and the strictness of a decoder. */
export interface DecodeOptions {
	/** The deepest nesting of messages. The outermost message has depth 1. */
	readonly depth: number;
	/** The most fields, list items and map entries in all messages together. Unlimited by default. */
	readonly entries?: number;
	/** The most messages, including the outermost one. Unlimited by default. */
	readonly messages?: number;
	/** The most unknown fields in all messages together. Every decoder of bytes skips them. Unlimited by default. */
	readonly unknownFields?: number;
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
	readonly #entriesMax: number;
	readonly #messagesMax: number;
	#unknownFieldsLeft: number;
	#entries = 0;
	#messages = 0;

	constructor({
		depth,
		entries = Infinity,
		messages = Infinity,
		unknownFields = Infinity,
	}: DecodeOptions) {
		this.#depthMax = depth;
		this.#entriesMax = entries;
		this.#messagesMax = messages;
		this.#unknownFieldsLeft = unknownFields;
	}

	countMessage(depth: number): void {
		if (depth > this.#depthMax) unreadable(`it has more than ${this.#depthMax} levels`);
		if (++this.#messages > this.#messagesMax) {
			unreadable(`it has more than ${this.#messagesMax} messages`);
		}
	}

	countUnknownField(): void {
		if (--this.#unknownFieldsLeft < 0) unreadable('it has too many unknown fields');
	}

	countEntry(): void {
		if (++this.#entries > this.#entriesMax) unreadable('it has too many fields and items');
	}
}

export function unreadable(reason: string): never {
	malformed(`The message cannot be read: ${reason}.`);
}
