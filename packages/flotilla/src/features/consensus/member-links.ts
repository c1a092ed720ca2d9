import { sleep } from '../../call/sleep.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Host } from '../../host/host.ts';
import { ask } from '../../transport/ask.ts';
import { ClientConnection } from '../../transport/client-connection.ts';
import type { Body } from '../../transport/frame.ts';
import { transportLimits } from '../../transport/limits.ts';
import type { Trust } from '../../transport/trust.ts';
import { consensusLimits } from './limits.ts';
import { parseAddress } from './member-list.ts';

const reconnectMs = 100;

interface Link {
	readonly opened: Promise<ClientConnection>;
	readonly waiting: (readonly [handler: string, body: Body])[];
	connection?: ClientConnection;
}

type LinksParts = Trust & { readonly host: Host; readonly member: string };

/** Connections of the transport to members, by `host:port`. Each opens when it is needed. */
export class MemberLinks {
	readonly #parts: LinksParts;
	readonly #links = new Map<string, Link>();
	readonly #heartbeat: BackgroundTask;
	#isClosed = false;

	constructor(parts: LinksParts) {
		this.#parts = parts;
		this.#heartbeat = new BackgroundTask({
			clock: parts.host.clock,
			intervalMs: transportLimits.pingIntervalMs,
			run: () => this.#keepAlive(),
		});
		this.#heartbeat.start();
	}

	/** Sends a message, which may get lost. */
	notify(address: string, handler: string, body: Body): void {
		try {
			const { connection, waiting } = this.#linkTo(address);
			if (connection !== undefined) connection.notify(handler, body);
			else if (waiting.push([handler, body]) > consensusLimits.queuedMessages) waiting.shift();
		} catch {
			// The member does not read, or this one stops. The protocols repeat their messages.
		}
	}

	/** @throws {FlotillaError} The error of the connection or the handler. */
	async request(address: string, name: string, body: Body): Promise<Uint8Array> {
		const { clock } = this.#parts.host;
		const request = {
			name,
			body,
			of: 'the members',
			clock,
			timeoutMs: consensusLimits.responseTimeoutMs,
		};
		return ask(await this.#linkTo(address).opened, request);
	}

	close(): void {
		this.#isClosed = true;
		this.#heartbeat.stop();
		for (const { connection } of this.#links.values()) connection?.close();
	}

	#linkTo(address: string): Link {
		if (this.#isClosed) throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'This member has stopped.');
		return this.#links.get(address) ?? this.#connect(address);
	}

	#connect(address: string): Link {
		const { host, member: instance, token, tls, mesh } = this.#parts;
		const forget = (): void => void this.#links.delete(address);
		const opened = ClientConnection.connect({
			host,
			instance,
			token,
			tls,
			mesh,
			serves: [],
			to: parseAddress(address),
			isToReplica: true,
			ended: forget,
			closed: () => {},
		});
		const link: Link = { opened, waiting: [] };
		this.#links.set(address, link);
		opened.then(
			(connection) => {
				link.connection = connection;
				if (this.#isClosed) connection.close();
				for (const message of link.waiting.splice(0)) this.notify(address, ...message);
			},
			() => sleep(host.clock, reconnectMs, undefined).then(forget),
		);
		return link;
	}

	#keepAlive(): void {
		const { clock } = this.#parts.host;
		for (const { connection } of this.#links.values()) connection?.keepAlive(clock.monotonicMs());
	}
}
