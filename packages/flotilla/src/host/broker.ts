/** A message broker that stores messages, such as NATS JetStream or RabbitMQ. Outbound connectors publish to it, and inbound connectors read from it. */
export interface Broker {
	/**
	 * Makes the client of one process. It connects when it is used, and again after each failure.
	 *
	 * @param connected Called for each new connection with facts for the log, such as the durability of the server.
	 */
	open(connected: (facts: Readonly<Record<string, string>>) => void): BrokerClient;
}

/** The client of a broker. It retries nothing and remembers no position: connectors do both. */
export interface BrokerClient {
	/**
	 * Resolves when the broker has stored the event; settles within 30 s. The next event of its key comes only afterwards.
	 *
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: the broker rejects this event, which then fails at once; name its size and the limit. Any other error means that
	 *   it takes none at present; it may have stored this one.
	 */
	publish(topic: string, event: PublishedEvent): Promise<void>;

	/**
	 * Yields the messages of a topic in order, without a gap, and throws when it cannot continue. It may repeat messages.
	 * While none come, it yields an empty list every few seconds.
	 * A reader asks for the next list only after it has committed the last, which a queue may then acknowledge.
	 */
	follow(topic: string, options: FollowOptions): AsyncIterable<readonly BrokerMessage[]>;

	/** Ends the connection. Requests in progress fail at once. */
	close(): Promise<void>;
}

/** How a topic is read. */
export interface FollowOptions {
	/** The `cursor` of the last handled message; `undefined` starts with the oldest one. */
	readonly after: string | undefined;
	/** The most messages in one list. */
	readonly count: number;
	/** Called when the broker has dropped messages before they were read, with advice for an operator. */
	readonly onDropped?: ((count: number, remedy: string) => void) | undefined;
}

/** An event on its way to a broker. */
export interface PublishedEvent {
	/** The same for each attempt, so that the broker can drop duplicates. */
	readonly id: string;
	/** `orders.v1.placed` */
	readonly type: string;
	/** The ordering key, for brokers with partitions. */
	readonly key: string;
	/** The whole CloudEvent, of the media type `application/cloudevents+json`. */
	readonly json: string;
}

/** A message that a broker has stored. */
export interface BrokerMessage {
	/** The place to continue after this message, in a form that only the client knows. No other message has it. */
	readonly cursor: string;
	/** Its own topic, without wildcards. */
	readonly topic: string;
	/** By names in lower case. */
	readonly headers: Readonly<Record<string, string>>;
	readonly body: Uint8Array;
}
