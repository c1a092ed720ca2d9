import { errorText } from '../../errors/error-text.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { Host } from '../../host/host.ts';
import type { LogLevel } from '../../host/logs.ts';
import { Telemetry } from '../../telemetry/telemetry.ts';
import type { Body } from '../../transport/frame.ts';
import {
	checkHandlerName,
	type PeerHandler,
	type RequestHandler,
	responding,
} from '../../transport/handlers.ts';
import { TransportServer } from '../../transport/server.ts';
import { firstAddressOf, nameOf } from './identity.ts';
import { consensusLimits } from './limits.ts';
import { MemberLinks } from './member-links.ts';
import { checkMembers, parseAddress } from './member-list.ts';
import type { MemberOptions } from './replica.ts';

/**
 * The transport between members. It has its own port and connections: databases open before a process takes
 * calls and close after it, and no heartbeat waits behind a call.
 */
export class MemberNetwork {
	readonly host: Host;
	readonly member: string;
	readonly members: ReadonlyMap<string, string>;
	readonly #handlers = new Map<string, RequestHandler>();
	readonly #links: MemberLinks;
	readonly #telemetry: Pick<Telemetry, 'log'>;
	#server: TransportServer | undefined;

	/**
	 * @param sizes The allowed numbers of members. Default: 3, 5 and 7.
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE`
	 */
	static async open(options: MemberOptions, sizes?: readonly number[]): Promise<MemberNetwork> {
		checkMembers(options, sizes);
		const { host, member, token, tls, mesh, listenHost } = options;
		const network = new MemberNetwork(options);
		const own = parseAddress(network.addressOf(member));
		try {
			network.#server = await TransportServer.listen({
				host,
				token,
				tls,
				mesh,
				instance: member,
				serves: [],
				handlers: network.#handlers,
				listen: { host: listenHost ?? own.host, port: own.port },
				// A party of a machine has the token and may lie. Each of its connections can hold a frame.
				connectionsKept: consensusLimits.connections,
				rejected: ({ message: error }, remote) =>
					network.log('warn', 'a connection was refused', { remote, error }),
			});
		} catch (error) {
			await network.close();
			throw error;
		}
		return network;
	}

	private constructor(options: MemberOptions) {
		this.host = options.host;
		this.member = options.member;
		this.members = new Map(Object.entries(options.members));
		this.#telemetry = options.telemetry ?? new Telemetry(options.host);
		this.#links = new MemberLinks(options);
	}

	/** Takes a name or an id. The list comes first, so that a member can move with its directory. */
	addressOf(member: string): string {
		return this.members.get(nameOf(member)) ?? firstAddressOf(member);
	}

	/** Handles requests and messages with that name, until the function that it returns is called. */
	handle(name: string, handler: PeerHandler): () => void {
		checkHandlerName(name);
		if (this.#handlers.has(name)) throw new TypeError(`The handler '${name}' exists already.`);
		const failed = (error: unknown): void =>
			this.log('error', 'a request of a member failed', { handler: name, error: errorText(error) });
		this.#handlers.set(name, responding(handler, failed));
		return () => void this.#handlers.delete(name);
	}

	/** Sends a message, which may get lost. */
	notify(member: string, handler: string, body: Body): void {
		if (body.length > formatLimits.frameBytes) {
			this.log('error', 'a message exceeds a frame, and was dropped', { handler, to: member });
		} else this.#links.notify(this.addressOf(member), handler, body);
	}

	/** @throws {FlotillaError} The error of the connection or the handler. */
	request(member: string, handler: string, body: Body): Promise<Uint8Array> {
		return this.#links.request(this.addressOf(member), handler, body);
	}

	log(level: LogLevel, message: string, fields: Readonly<Record<string, unknown>>): void {
		this.#telemetry.log(level, message, { member: this.member, ...fields });
	}

	async close(): Promise<void> {
		this.#links.close();
		await this.#server?.drain();
		this.#server?.close();
	}
}
