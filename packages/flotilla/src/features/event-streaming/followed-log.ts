import type { Contract } from '../../contract/contract.ts';
import { errorTable } from '../../errors/error-table.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import { redirectIn } from '../../errors/wrong-shard.ts';
import type { Clock } from '../../host/clock.ts';
import { InFlight } from '../../host/in-flight.ts';
import { homeShard, onShard } from '../../host/registry.ts';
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
import type { Arrival } from '../events/model/arrivals.ts';
import type { Epoch, Mark } from '../events/model/epochs.ts';
import { streamingLimits } from './limits.ts';
import type { Page, PageEvent, PageRequest } from './log-pages.ts';

export interface FollowedLogParts {
	/** The name of the reading service. */
	readonly reader: string;
	readonly emitter: Pick<Contract, 'name' | 'version'>;
	readonly peers: Peers;
	readonly clock: Clock;
	/** Default: the first, which is the whole log of a service that is not sharded. */
	readonly shard?: number;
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
	readonly shard: number;
	/** For the first shard: all shards of its service, as they were last heard of. */
	shards: readonly number[] = [homeShard];
	readonly #others = new Map<number, FollowedLog>();
	readonly #onShards = new InFlight<() => void>();
	readonly #parts: FollowedLogParts;
	readonly #pages = new Map<string, Promise<Page>>();
	#head: Mark | undefined;
	#poll: Promise<void> | undefined;

	constructor(parts: FollowedLogParts) {
		this.#parts = parts;
		this.shard = parts.shard ?? homeShard;
	}

	/** Whether its service is known to be sharded. That of another app shows it with its first response. */
	get isSharded(): boolean {
		return this.#parts.peers.routes.isSharded(this.#parts.emitter.name);
	}

	/** The log of a shard of the same service. */
	ofShard(shard: number): FollowedLog {
		if (shard === this.shard) return this;
		return this.#others.getOrInsertComputed(
			shard,
			() => new FollowedLog({ ...this.#parts, shard }),
		);
	}

	/** Calls `listener` when `shards` has grown, before `head` changes. */
	onShards(listener: () => void): Disposable {
		this.#onShards.add(listener);
		return { [Symbol.dispose]: () => void this.#onShards.delete(listener) };
	}

	/** Brings `shards` up to date. */
	async findShards(): Promise<void> {
		this.#heard(await this.#ask('log-head', {}));
	}

	#heard({ shards }: Fields): void {
		if (!Array.isArray(shards) || shards.length <= this.shards.length) return;
		this.shards = shards.map(Number);
		for (const listener of this.#onShards.values()) listener();
	}

	/** The end of the log as it was last heard of; `undefined` while the log cannot be reached. */
	get head(): Mark | undefined {
		return this.#head;
	}

	/** Resolves when `head` may differ from `known`, within some seconds. Never rejects. */
	changed(known: Mark | undefined): Promise<void> {
		this.#poll ??= this.#ask('log-head', {
			known: known?.position,
			epoch: known?.epoch,
			shards: this.shards.length,
		})
			.then((result) => {
				this.#heard(result);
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
		const { name, version } = this.#parts.emitter;
		const [emitter, { shard, isSharded }] = [`${name}@${version}`, this];
		const body = JSON.stringify({ reader, emitter, shard, ...request });
		const learn = (): void => peers.routes.learn({ service: name, tenant: undefined, shard });
		try {
			const service = isSharded || shard !== homeShard ? onShard(emitter, shard) : emitter;
			const response = fieldsOf(await peers.request({ service }, handler, body));
			if (response.isSharded === true) learn();
			return response;
		} catch (error) {
			if (isSharded || redirectIn(error, name) === undefined) throw error;
			learn();
			return this.#ask(handler, request);
		}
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
		...(fields.arrivals !== undefined && { arrivals: decodeArrivals(fields.arrivals) }),
	};
}

function decodeArrivals(arrivals: unknown): readonly Arrival[] {
	if (!Array.isArray(arrivals) || !arrivals.every(isObject))
		throw malformed("'arrivals' is not a list of objects");
	return arrivals.map((one) => ({
		position: whole(one, 'position'),
		shard: whole(one, 'shard'),
		end: whole(one, 'end'),
	}));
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
