import { FlotillaError } from 'flotilla';
import { rejectUnknownOptions } from 'flotilla/internal';

/** The server, and the exchanges and queues to create on it. */
export interface RabbitmqOptions {
	/** `amqps://user:password@host:5671/vhost`, or those of several nodes of one cluster, which are tried in turn. */
	readonly url: string | readonly string[];
	/** Exchanges to create if they are missing, as durable topic exchanges. */
	readonly exchanges?: readonly string[];
	/** Queues to create if they are missing, by name: quorum queues, each with a queue for its dead letters. Existing ones keep their arguments. */
	readonly queues?: Readonly<Record<string, QueueOptions>>;
	/** Whether an event waits until a queue is bound to its type. With `false`, the server drops an event that no queue takes. Default: `true`. */
	readonly mandatory?: boolean;
	/** The most messages of one queue that a process holds in memory, 1 to 1_000. Default: 64. */
	readonly prefetch?: number;
	/** PEM texts for `amqps://`. */
	readonly tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string };
}

/** A queue, and the messages that it gets. */
export interface QueueOptions {
	/** Routing patterns by exchange: `{ carrier: ['parcel.#'] }`. They are added to those of an existing queue. */
	readonly bindings?: Readonly<Record<string, readonly string[]>>;
	/** Further arguments of a new queue, such as `x-message-ttl`. */
	readonly arguments?: Readonly<Record<string, string | number | boolean>>;
	/** The queue of its dead letters, whose growth is reported as dropped messages. Default: `NAME.dead-letters`. */
	readonly deadLetterQueue?: string;
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function checkOptions(options: RabbitmqOptions): void {
	rejectUnknownOptions('rabbitmq', options, {
		url: true,
		exchanges: true,
		queues: true,
		mandatory: true,
		prefetch: true,
		tls: true,
	});
	const { url, exchanges = [], queues = {}, prefetch = 1, tls } = options;
	const protocols = [url].flat().map((one) => URL.parse(one)?.protocol ?? '');
	if (protocols.length === 0 || !protocols.every((one) => /^amqps?:$/.test(one))) {
		reject("needs a 'url' such as 'amqp://user:password@127.0.0.1:5672'");
	}
	if (tls !== undefined && protocols.includes('amqp:'))
		reject("has 'tls', so its 'url' must begin with amqps://");
	if (!(Number.isInteger(prefetch) && prefetch >= 1 && prefetch <= 1_000))
		reject(`has the prefetch ${prefetch}, but needs 1 to 1000`);
	if (!Array.isArray(exchanges)) reject("needs 'exchanges' as a list of names");
	for (const [name, queue] of Object.entries(queues)) {
		rejectUnknownOptions('rabbitmq', queue, {
			bindings: true,
			arguments: true,
			deadLetterQueue: true,
		});
		if (!Object.values(queue.bindings ?? {}).every(Array.isArray)) {
			reject(`needs the bindings of '${name}' as lists of patterns, by exchange`);
		}
	}
}

export function deadLetterQueueOf({ queues }: RabbitmqOptions, queue: string): string {
	return queues?.[queue]?.deadLetterQueue ?? `${queue}.dead-letters`;
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `rabbitmq() ${reason}.`);
}
