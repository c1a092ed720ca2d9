import { CallContext } from '../../call/call-context.ts';
import { Cancellation } from '../../context/cancellation.ts';
import type { Context } from '../../context/context.ts';
import { currentContext } from '../../context/current.ts';
import { type Owner, ownerOf } from '../../context/tenant-ids.ts';
import type { Contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { wrongShard } from '../../errors/wrong-shard.ts';
import { serviceName } from '../../host/registry.ts';
import type { EventReaderOptions, RecordedEvent } from '../../service/event-stream.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { checkReads, checkServes } from '../../transport/discovery/check-serves.ts';
import {
	type Fields,
	fieldsOf,
	number,
	optional,
	text,
	texts,
	whole,
} from '../../transport/fields.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import { type EventStreamParts, streamEvents } from './event-stream.ts';
import { FollowedLog } from './followed-log.ts';
import { ServedLog } from './served-log.ts';

/** The streams feature: `events()`, and serving the local logs to readers in any process. */
export const eventStreaming: Feature = feature({
	name: 'eventStreaming',
	create: (parts) => new Streams(parts),
});

/** Code that works for no caller, such as a leader, follows the whole log as a projection does. */
function readerOf(context: Context | undefined, options: EventReaderOptions): Owner {
	const owner = ownerOf(context, options);
	const hasCaller = context instanceof CallContext || context?.principal !== undefined;
	return hasCaller ? owner : { ...owner, isStated: true };
}

/** A reader of an earlier release names no shard, and would take one log for all. */
function checkShard(own: number, fields: Fields): void {
	const service = serviceName(text(fields, 'emitter'));
	const shard = optional(fields, 'shard', whole);
	if (shard === own) return;
	if (shard !== undefined) throw wrongShard({ service, tenant: undefined, shard });
	const message = `'${service}' is sharded, and '${fields.reader}' runs on a release of Flotilla that cannot read the logs of shards.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

class Streams implements FeatureInstance {
	readonly handlers: Readonly<Record<string, PeerHandler>> = {
		'log-page': this.#handler((log, fields) =>
			log.page({
				after: whole(fields, 'after'),
				events: texts(fields, 'events'),
				key: optional(fields, 'key', text),
				tenant: optional(fields, 'tenant', text),
				count: whole(fields, 'count'),
			}),
		),
		'log-head': this.#handler((log, fields) => {
			const position = optional(fields, 'known', whole);
			const epoch = optional(fields, 'epoch', text);
			return log.head(
				position === undefined ? undefined : { position, epoch },
				optional(fields, 'shards', whole),
			);
		}),
		'log-position': this.#handler(async (log, fields) =>
			fields.place === undefined
				? { position: await log.positionBefore(number(fields, 'beforeMs')) }
				: log.positionOf(text(fields, 'place')),
		),
		'log-delivered': this.#handler(async (log, fields) => ({
			id: await log.lastDelivered(text(fields, 'reader'), text(fields, 'event')),
		})),
		'log-hold': this.#handler(async (log, fields) => {
			await log.hold(`${fields.reader}/${text(fields, 'view')}`);
			return {};
		}),
	};
	readonly #parts: FeatureParts;
	/** By service and version: `orders@1`. */
	readonly #logs = new Map<string, ServedLog>();
	readonly #closing = new Cancellation();

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		for (const service of parts.services) {
			const { name, version, events } = service.contract;
			const unit = parts.units.get(name);
			if (unit === undefined || events.size === 0) continue;
			this.#logs.set(`${name}@${version}`, new ServedLog(service, unit, parts.host));
		}
	}

	environmentOf(service: Service): object {
		return this.clientOf(service, service.contract);
	}

	clientOf({ contract }: Service, emitter: Contract): object {
		const { peers, host } = this.#parts;
		const log = new FollowedLog({ reader: contract.name, emitter, peers, clock: host.clock });
		return { events: (options: EventReaderOptions) => this.#stream({ emitter, log }, options) };
	}

	async close(): Promise<void> {
		this.#closing.cancel(new FlotillaError('FLOTILLA_UNAVAILABLE', 'This process is stopping.'));
		for (const log of this.#logs.values()) log.close();
	}

	/** Streams until the signal aborts, the surrounding call ends, or the process stops. */
	async *#stream(
		source: Pick<EventStreamParts, 'emitter' | 'log'>,
		options: EventReaderOptions,
	): AsyncGenerator<RecordedEvent, void, undefined> {
		const { name, events } = source.emitter;
		if (events.size === 0) throw new TypeError(`The contract '${name}' has no events to stream.`);
		// `key: principal?.subject` must not show a guest the events of all customers.
		if ('key' in options && options.key === undefined) {
			throw new TypeError(
				`A stream of '${name}' did not begin: its \`key\` is undefined. Leave it out to get all keys.`,
			);
		}
		const context = currentContext();
		const owner = readerOf(context, options);
		const aborted = options.signal && Cancellation.follow(options.signal);
		const call = context?.cancellation;
		using any = Cancellation.any([aborted?.cancellation, call, this.#closing]);
		const { cancellation } = any;
		try {
			yield* streamEvents(
				{ ...source, owner, cancellation, clock: this.#parts.host.clock },
				options,
			);
		} catch (error) {
			// A handler must not take the end of its call for the end of the events.
			if (error !== cancellation.reason || error === call?.reason) throw error;
		} finally {
			aborted?.release();
		}
	}

	#handler(result: (log: ServedLog, fields: Fields) => Promise<object>): PeerHandler {
		return checkingPeer<PeerHandler>(async (body, peer) => {
			const fields = fieldsOf(body);
			checkServes(peer, text(fields, 'reader'), 'read events for it');
			checkReads(this.#parts.peers.mesh, text(fields, 'reader'), text(fields, 'emitter'));
			const log = this.#logs.get(text(fields, 'emitter'));
			if (log?.fence !== undefined) {
				checkShard(log.fence.shard, fields);
				return JSON.stringify({ ...(await result(log, fields)), isSharded: true });
			}
			if (log !== undefined) return JSON.stringify(await result(log, fields));
			const message = `${fields.emitter} does not run in this process, or has no log.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		});
	}
}
