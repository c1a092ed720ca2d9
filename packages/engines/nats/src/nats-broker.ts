import { type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { type Authenticator, connect, headers, type NatsConnection } from '@nats-io/transport-node';
import { FlotillaError } from 'flotilla';
import type {
	Broker,
	BrokerClient,
	BrokerMessage,
	FollowOptions,
	PublishedEvent,
} from 'flotilla/engine';
import { rejectUnknownOptions } from 'flotilla/internal';
import { follow } from './follow.ts';
import { Gaps } from './gaps.ts';
import { isTooLarge, publishError, tooLarge, unlessMissing } from './nats-errors.ts';

// The options name no type of nats.js: its declarations fail in projects with `exactOptionalPropertyTypes`.

/** The servers, with the options of `connect()` of nats.js for credentials and TLS. */
export interface NatsOptions {
	/** `nats://10.0.0.7:4222`, or several servers of one cluster. */
	readonly servers: string | readonly string[];
	/**
	 * Streams to create if they are missing, by name: `{ SHOP: { subjects: ['shop.>'], max_bytes: 2 ** 30 } }`. An existing
	 * stream stays as it is.
	 */
	readonly streams?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
	/** The name of a user. */
	readonly user?: string;
	/** The password of `user`. */
	readonly pass?: string;
	/** A token, instead of `user` and `pass`. */
	readonly token?: string;
	/** An authenticator of nats.js, such as `credsAuthenticator(bytes)`. */
	readonly authenticator?: (nonce?: string) => unknown;
	/** Requires TLS. `ca`, `cert` and `key` are PEM texts; `caFile`, `certFile` and `keyFile` are paths. */
	readonly tls?: { readonly handshakeFirst?: boolean } & {
		readonly [Name in `${'ca' | 'cert' | 'key'}${'' | 'File'}`]?: string;
	};
	/** The prefix of the subjects for replies. Default: `_INBOX`. */
	readonly inboxPrefix?: string;
}

/** The time for a connection to open, and between two pings. Three missed pings end a connection. */
const PATIENCE_MS = 5_000;
/** Half of the default `max_pending`, beyond which the server closes a connection as a slow consumer. */
const BATCH_BYTES = 32 * 2 ** 20;

/**
 * Describes NATS JetStream, 2.9 or newer, as the `broker` of `run()` and `flotilla.config.ts`. A process connects
 * only if it runs a connector, and starts even while the servers are unavailable.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: `servers` is missing, or contains credentials.
 */
export function nats(options: NatsOptions): Broker {
	rejectUnknownOptions('nats', options, {
		servers: true,
		streams: true,
		user: true,
		pass: true,
		token: true,
		authenticator: true,
		tls: true,
		inboxPrefix: true,
	});
	const servers = [options.servers].flat();
	if (servers.length === 0 || !servers.every((one) => /^[^@\s]+$/.test(one ?? ''))) {
		const message =
			"nats() needs 'servers' such as 'nats://127.0.0.1:4222'. Give credentials as 'user' and 'pass', or as 'token'.";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	return { open: (connected) => new NatsClient(options, connected) };
}

type Connected = Parameters<Broker['open']>[0];

class NatsClient implements BrokerClient {
	readonly #options: NatsOptions;
	readonly #connected: Connected;
	/** By topic. They outlive a connection, so that no loss is reported twice. */
	readonly #gaps = new Map<string, Gaps>();
	#connection: NatsConnection | undefined;
	#opening: Promise<JetStreamManager> | undefined;
	#closed = false;

	constructor(options: NatsOptions, connected: Connected) {
		this.#options = options;
		this.#connected = connected;
	}

	async publish(topic: string, { id, type, json }: PublishedEvent): Promise<void> {
		const manager = await this.#manager();
		const subject = `${topic}.${type}`;
		const head = headers();
		head.set('Content-Type', 'application/cloudevents+json');
		try {
			// With the topic, because two outbound connectors may publish one event to one stream.
			await manager.jetstream().publish(subject, json, { msgID: `${topic}/${id}`, headers: head });
		} catch (cause) {
			if (!isTooLarge(cause)) throw publishError(subject, cause);
			const limitBytes = await this.#limitBytes(manager, subject);
			throw tooLarge(subject, { bytes: Buffer.byteLength(json), limitBytes }, cause);
		}
	}

	/** The largest message that both the server and the stream of a subject take. */
	async #limitBytes(manager: JetStreamManager, subject: string): Promise<number> {
		const ofServer = this.#connection?.info?.max_payload ?? Infinity;
		const [stream] = await manager.streams.list(subject).next();
		const ofStream = stream?.config.max_msg_size ?? -1;
		return ofStream > 0 ? Math.min(ofServer, ofStream) : ofServer;
	}

	async *follow(
		topic: string,
		{ after, count, onDropped }: FollowOptions,
	): AsyncIterable<readonly BrokerMessage[]> {
		const manager = await this.#manager();
		const fitting = Math.ceil(BATCH_BYTES / (this.#connection?.info?.max_payload ?? BATCH_BYTES));
		const gaps = this.#gaps.get(topic) ?? new Gaps(topic);
		this.#gaps.set(topic, gaps);
		yield* follow(manager, topic, { after, onDropped, gaps, count: Math.min(count, fitting) });
	}

	async close(): Promise<void> {
		this.#closed = true;
		await this.#connection?.close();
	}

	#manager(): Promise<JetStreamManager> {
		this.#opening ??= this.#open().catch(async (error: unknown) => {
			await this.#connection?.close();
			// Thousands of waiting keys share one attempt.
			setTimeout(() => this.#forget(), 250).unref();
			throw error;
		});
		return this.#opening;
	}

	#forget(): void {
		this.#opening = undefined;
	}

	async #open(): Promise<JetStreamManager> {
		const { servers, streams = {}, authenticator, ...access } = this.#options;
		const connection = await connect({
			...access,
			servers: [servers].flat(),
			name: 'flotilla',
			...(authenticator && { authenticator: authenticator as Authenticator }),
			// An inbound connector must check its cursor against each new server, so a lost connection has to fail its requests.
			reconnect: false,
			timeout: PATIENCE_MS,
			pingInterval: PATIENCE_MS,
		}).catch((cause: unknown) => {
			const message = `NATS at ${servers} gave no connection: ${cause}`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
		});
		this.#connection = connection;
		if (this.#closed)
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'The client of NATS is closed.');
		const manager = await jetstreamManager(connection);
		for (const [name, config] of Object.entries(streams)) {
			const known = await unlessMissing(manager.streams.info(name));
			if (known === undefined) await manager.streams.add({ ...config, name });
		}
		void connection.closed().then(() => this.#forget());
		this.#connected({
			broker: `NATS ${connection.info?.version} at ${connection.getServer()}`,
			durability: 'JetStream acknowledges before fsync, unless its sync_interval is always',
		});
		return manager;
	}
}
