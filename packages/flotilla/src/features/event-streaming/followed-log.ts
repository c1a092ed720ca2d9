import type { Contract } from '../../contract/contract.ts';
import { errorTable } from '../../errors/error-table.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { Peers } from '../../transport/discovery/peers.ts';
import {
	type Fields,
	fieldsOf,
	isObject,
	number,
	optional,
	positive,
	text,
	whole,
} from '../../transport/fields.ts';
import { malformed } from '../../transport/frame.ts';
import type { Epoch, Mark } from '../events/model/epochs.ts';
import { streamingLimits } from './limits.ts';
import type { Page, PageEvent, PageRequest } from './log-pages.ts';

export interface FollowedLogParts {
	/** The name of the reading service. */
	readonly reader: string;
	readonly emitter: Pick<Contract, 'name' | 'version'>;
	readonly peers: Peers;
	readonly clock: Clock;
}

/** Whether an error means that a service or its database is unavailable, so that a later attempt may succeed. */
export function isTransient(error: unknown): boolean {
	return isFlotillaError(error) && [503, 504].includes(errorTable[error.code].status);
}

/**
 * The log of a service, here or in another process. Its followers share one long poll for the head, and equal
 * requests for pages, so a thousand live streams cost the database as much as one.
 */
export class FollowedLog {
	readonly #parts: FollowedLogParts;
	readonly #pages = new Map<string, Promise<Page>>();
	#head: Mark | undefined;
	#poll: Promise<void> | undefined;

	constructor(parts: FollowedLogParts) {
		this.#parts = parts;
	}

	/** The end of the log as it was last heard of; `undefined` while the log cannot be reached. */
	get head(): Mark | undefined {
		return this.#head;
	}

	/** Resolves when `head` may differ from `known`, within some seconds. Never rejects. */
	changed(known: Mark | undefined): Promise<void> {
		this.#poll ??= this.#ask('log-head', { known: known?.position, epoch: known?.epoch })
			.then((result) => {
				this.#head = decodeMark(result);
			})
			.catch(() => this.#sleep())
			.finally(() => (this.#poll = undefined));
		return this.#poll;
	}

	page(request: PageRequest): Promise<Page> {
		const name = JSON.stringify(request);
		const page =
			this.#pages.get(name) ?? this.#read(request).finally(() => this.#pages.delete(name));
		this.#pages.set(name, page);
		return page;
	}

	/** Finds a position that includes the place of a token, or the last one before a time. */
	async position(of: { readonly place: string } | { readonly beforeMs: number }): Promise<Mark> {
		return decodeMark(await this.#ask('log-position', of));
	}

	/** Finds the id of the last event with an address that the subscribers of this service have got. */
	async lastDelivered(event: string): Promise<string | undefined> {
		return optional(await this.#ask('log-delivered', { event }), 'id', text);
	}

	/** Makes the log keep all its events for a projection, for `limits.inactiveReaderRetentionMs`. */
	async hold(projection: string): Promise<void> {
		// The wire names a projection `view`.
		await this.#ask('log-hold', { view: projection });
	}

	async #read(request: PageRequest): Promise<Page> {
		const known = this.#head;
		const page = decodePage(await this.#ask('log-page', request));
		// The response may have been in flight for longer than that of the poll.
		if (this.#head === known || page.head > (this.#head?.position ?? 0))
			this.#head = { position: page.head, epoch: page.headEpoch };
		return page;
	}

	#sleep(): Promise<void> {
		this.#head = undefined;
		return new Promise((resolve) => {
			this.#parts.clock.setTimer(streamingLimits.backoffMaxMs, resolve).keepAlive(false);
		});
	}

	async #ask(handler: string, request: object): Promise<Fields> {
		const { reader, peers } = this.#parts;
		const emitter = `${this.#parts.emitter.name}@${this.#parts.emitter.version}`;
		const body = JSON.stringify({ reader, emitter, ...request });
		return fieldsOf(await peers.request({ service: emitter }, handler, body));
	}
}

function decodePage(fields: Fields): Page {
	const { events } = fields;
	if (!Array.isArray(events) || !events.every(isObject))
		throw malformed('it has no list of events');
	return {
		events: events.map(decodeEvent),
		until: whole(fields, 'until'),
		first: whole(fields, 'first'),
		head: whole(fields, 'head'),
		headEpoch: text(fields, 'headEpoch'),
		epochs: decodeEpochs(fields.epochs),
	};
}

function decodeEpochs(epochs: unknown): readonly Epoch[] {
	if (!Array.isArray(epochs) || !epochs.every(isObject))
		throw malformed("'epochs' is not a list of objects");
	return epochs.map((one) => ({ after: whole(one, 'after'), name: text(one, 'name') }));
}

function decodeMark(fields: Fields): Mark {
	return { position: whole(fields, 'position'), epoch: optional(fields, 'epoch', text) };
}

function decodeEvent(fields: Fields): PageEvent {
	return {
		position: whole(fields, 'position'),
		id: text(fields, 'id'),
		event: text(fields, 'event'),
		orderingKey: text(fields, 'orderingKey'),
		data: text(fields, 'data'),
		schemaVersion: optional(fields, 'schemaVersion', positive),
		emittedAtMs: number(fields, 'emittedAtMs'),
		tenant: optional(fields, 'tenant', text),
	};
}
