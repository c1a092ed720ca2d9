import type {
	Consumer,
	ConsumerConfig,
	JetStreamManager,
	JsMsg,
	StreamInfo,
} from '@nats-io/jetstream';
import { nanos } from '@nats-io/transport-node';
import { FlotillaError } from 'flotilla';
import type { BrokerMessage, FollowOptions } from 'flotilla/engine';
import type { Gaps } from './gaps.ts';
import { noStream } from './nats-errors.ts';

/** How long the server holds a request for messages. */
const HOLD_MS = 2_000;
/** The server deletes the consumer of a process that has died after this time. */
const ABANDONED_MS = 60_000;

/**
 * Reads a stream through a temporary consumer, without acknowledgements: the database of the inbound connector has the only
 * cursor. The server numbers its deliveries, so a lost one shows, and the inbound connector starts again at its cursor.
 */
export async function* follow(
	manager: JetStreamManager,
	subject: string,
	{ after, count, onDropped, gaps }: FollowOptions & { readonly gaps: Gaps },
): AsyncGenerator<readonly BrokerMessage[]> {
	const found = await streamOf(manager, subject);
	const stream = found.config.name;
	gaps.begin(found, after === undefined ? undefined : Number.parseInt(after, 10));
	const info = await manager.consumers.add(stream, {
		filter_subject: subject,
		ack_policy: 'none',
		inactive_threshold: nanos(ABANDONED_MS),
		...(await startOf(manager, stream, after)),
	});
	const consumer = manager.jetstream().consumers.getConsumerFromInfo(info);
	try {
		for (let received = 0; ;) {
			const messages = await nextMessages(consumer, count);
			received += messages.length;
			const idle = messages.length === 0 ? (await consumer.info()).delivered : undefined;
			const sent = messages.at(-1)?.info.deliverySequence ?? idle?.consumer_seq;
			if (sent !== received) {
				const message = `Messages of the stream ${stream} were lost on their way. The inbound connector reads them again.`;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
			}
			await gaps.check({ manager, stream, onDropped }, messages, idle?.stream_seq ?? 0);
			yield messages.map(messageOf);
		}
	} finally {
		consumer.delete().catch(() => {});
	}
}

async function streamOf(manager: JetStreamManager, subject: string): Promise<StreamInfo> {
	const [stream, other] = await manager.streams.list(subject).next();
	if (stream === undefined || other !== undefined) throw noStream(subject);
	const { name, retention } = stream.config;
	if (retention === 'limits') return stream;
	const message = `The stream ${name} has the retention '${retention}', and would delete messages before the inbound connector has committed them. Read a stream with the retention 'limits'.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/**
 * Finds the place after a cursor, `SEQUENCE@MILLISECONDS`. A stream gives its sequence numbers again after it was
 * recreated, or lost its end with the power. So the number counts only if its message still has that time.
 */
async function startOf(
	manager: JetStreamManager,
	stream: string,
	cursor: string | undefined,
): Promise<Partial<ConsumerConfig>> {
	if (cursor === undefined) return { deliver_policy: 'all' };
	const [seq = 0, atMs = 0] = cursor.split('@').map(Number);
	const last = await manager.streams.getMessage(stream, { seq });
	if (last?.time.getTime() === atMs)
		return { deliver_policy: 'by_start_sequence', opt_start_seq: seq + 1 };
	return { deliver_policy: 'by_start_time', opt_start_time: new Date(atMs).toISOString() };
}

/** Waits for one message, then adds those that are there already. */
async function nextMessages(consumer: Consumer, count: number): Promise<readonly JsMsg[]> {
	const first = await consumer.next({ expires: HOLD_MS });
	if (first === null) return [];
	const further = Math.min(first.info.pending, count - 1);
	if (further === 0) return [first];
	const messages = [first];
	for await (const one of await consumer.fetch({ max_messages: further, expires: HOLD_MS }))
		messages.push(one);
	return messages;
}

function messageOf(message: JsMsg): BrokerMessage {
	const cursor = `${message.seq}@${message.timestampNanos / 1_000_000n}`;
	return { cursor, topic: message.subject, headers: headersOf(message), body: message.data };
}

function headersOf(message: JsMsg): BrokerMessage['headers'] {
	try {
		const all = [...(message.headers ?? [])];
		return Object.fromEntries(all.map(([name, values]) => [name.toLowerCase(), values.join(',')]));
	} catch {
		// The server stores headers that the client cannot parse. Such a message must not block its inbound connector.
		return {};
	}
}
