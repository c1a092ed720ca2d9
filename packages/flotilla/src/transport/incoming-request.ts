import type { FlotillaError } from '../errors/flotilla-error.ts';
import { encodeError } from './error-body.ts';
import { type Body, type FrameKind, frameKind } from './frame.ts';
import type { CertifiedProcess } from './mesh.ts';

/** The instance at the other end of a connection, as it identified itself. */
export interface Peer {
	readonly instance: string;
	/** The services of the instance, with their major versions. */
	readonly serves: readonly string[];
	/** Only in a mesh, for another process. Its certificate names all of `serves`. */
	readonly certified?: CertifiedProcess | undefined;
}

/** Sends the responses to a request on its connection. */
export interface ResponseSink {
	readonly peer: Peer;
	readonly isHeld: boolean;
	respond(request: IncomingRequest, kind: FrameKind, body: Body): void;
	/** Sends a frame that does not end the exchange. */
	item(request: IncomingRequest, kind: FrameKind, body: Body): void;
}

/**
 * A request from another instance. Respond once, with `reply`, `replay`, `reject`, `error` or `end`.
 *
 * Give its listeners a name before you set them. V8 puts a function that is created in an assignment to a property into
 * the old generation, where it keeps all that it refers to until the next major collection.
 */
export class IncomingRequest {
	/** Called once when the other side no longer waits, with the code of its reason. */
	onCancel: ((code: string) => void) | undefined;
	/** Called when the other side requests more items. */
	onCredit: ((items: number) => void) | undefined;
	/** Called when `isHeld` has become false. */
	onRelease: (() => void) | undefined;
	/** The number of the exchange. Another one may get it after a cancel. */
	readonly number: number;
	readonly #sink: ResponseSink;

	constructor(sink: ResponseSink, number: number) {
		this.#sink = sink;
		this.number = number;
	}

	get peer(): Peer {
		return this.#sink.peer;
	}

	/** Whether the connection is congested: send no further items. */
	get isHeld(): boolean {
		return this.#sink.isHeld;
	}

	/** @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: the request still needs a response. */
	reply(body: Body): void {
		this.#sink.respond(this, frameKind.reply, body);
	}

	/** Replies with what an earlier request got, perhaps from another version of the handler. Throws like `reply`. */
	replay(body: Body): void {
		this.#sink.respond(this, frameKind.replay, body);
	}

	/**
	 * Responds with a rejection that only the handler and its caller understand.
	 *
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: the request still needs a response.
	 */
	reject(body: Body): void {
		this.#sink.respond(this, frameKind.rejection, body);
	}

	error(error: FlotillaError): void {
		this.#sink.respond(this, frameKind.error, encodeError(error));
	}

	/** Ends a streaming response. */
	end(): void {
		this.#sink.respond(this, frameKind.end, '');
	}

	/** @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: the item was not sent. */
	item(body: Body): void {
		this.#sink.item(this, frameKind.item, body);
	}

	/** Returns the session that came with the request, before a response or an item that has advanced it. */
	seen(text: string): void {
		this.#sink.item(this, frameKind.seen, text);
	}
}
