/** One event of a stream: its name, `message` by default, and its data. */
export interface ServerEvent {
	readonly name: string;
	readonly data: string;
}

/** The longest event in characters; a longer one ends the stream. */
const EVENT_LENGTH_MAX = 16_777_216;

/**
 * Parses server-sent events from chunks of bytes. Replaces the browser's `EventSource`, which cannot send
 * a token. Ignores comments, ids, and an incomplete event at the end.
 *
 * @param onBytes Called for each chunk, because comments are signs of life too.
 * @throws {RangeError} An event does not end within `lengthMax` characters, by default 16 Mi.
 * @see https://html.spec.whatwg.org/multipage/server-sent-events.html#event-stream-interpretation
 */
export async function* serverEvents(
	body: ReadableStream<Uint8Array>,
	onBytes: () => void = () => {},
	lengthMax: number = EVENT_LENGTH_MAX,
): AsyncGenerator<ServerEvent> {
	const reader = body.getReader();
	const decoder = new TextDecoder();
	const parser = new Parser(lengthMax);
	try {
		for (;;) {
			const { done, value } = await reader.read();
			if (done) return;
			onBytes();
			yield* parser.feed(decoder.decode(value, { stream: true }));
		}
	} finally {
		// A reader that leaves early ends the request.
		await reader.cancel().catch(() => {});
	}
}

class Parser {
	#rest = '';
	#name = '';
	#data: string[] = [];
	/** The number of characters of the current event. */
	#length = 0;

	readonly #lengthMax: number;

	constructor(lengthMax: number) {
		this.#lengthMax = lengthMax;
	}

	*feed(text: string): Generator<ServerEvent> {
		const all = this.#rest + text;
		// A chunk may end between CR and LF.
		const lines = all.split(/\r\n|\n|\r(?!$)/);
		this.#rest = lines.pop() ?? '';
		for (const line of lines) {
			const event = this.#line(line);
			if (event !== undefined) yield event;
		}
		if (this.#length + this.#rest.length > this.#lengthMax) {
			throw new RangeError('an event of the stream is too long');
		}
	}

	#line(line: string): ServerEvent | undefined {
		if (line === '') return this.#dispatch();
		this.#length += line.length;
		const [, field, value = ''] = /^([^:]*)(?:: ?(.*))?$/s.exec(line) ?? [];
		if (field === 'data') this.#data.push(value);
		else if (field === 'event') this.#name = value;
		return undefined;
	}

	#dispatch(): ServerEvent | undefined {
		const event =
			this.#data.length === 0
				? undefined
				: { name: this.#name || 'message', data: this.#data.join('\n') };
		this.#name = '';
		this.#data = [];
		this.#length = 0;
		return event;
	}
}
