import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { redirectIn } from '../../errors/wrong-shard.ts';
import type { Host } from '../../host/host.ts';
import type { Address, TlsOptions } from '../../host/network.ts';
import { onShard, type Registry, serviceName } from '../../host/registry.ts';
import type { Tokens } from '../../host/secrets.ts';
import type { Limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { ask } from '../ask.ts';
import type { ClientConnection } from '../client-connection.ts';
import { decodeError } from '../error-body.ts';
import { type Body, frameKind } from '../frame.ts';
import type { Encodable } from '../frame-writer.ts';
import {
	checkHandlerName,
	handleRequest,
	type PeerHandler,
	type RequestHandler,
	responding,
} from '../handlers.ts';
import { IncomingRequest, type ResponseSink } from '../incoming-request.ts';
import { transportLimits } from '../limits.ts';
import type { Mesh } from '../mesh.ts';
import type { TransportServer } from '../server.ts';
import type { Connections } from './connections.ts';
import type { Instances } from './instances.ts';
import type { Policy } from './policy.ts';
import { TenantRoutes } from './tenant-routes.ts';

/** How a process connects to the others of its fleet. */
export interface TransportOptions {
	/** The address for other processes. Without it, this process only makes calls. */
	readonly listen?: Address;
	/**
	 * Lists the instances that run a service. By default, the database server of `databases` does: each
	 * process registers itself there while it listens. If the app has services that other apps run (`external`),
	 * the server also lists those that this registry does not know.
	 */
	readonly registry?: Registry;
	/**
	 * The secret of the fleet, at least 16 characters. Both sides of a connection prove that they know it
	 * before anything else. It does not encrypt. Beyond loopback, it or mutual TLS is required. By default,
	 * the processes of one user on one machine share a generated one: `~/.flotilla/APP/fleet-token`.
	 * With several, `NEW,OLD`, two processes need one in common. `file:/PATH` names a file, which is read each second.
	 */
	readonly token?: Tokens;
	/** Certificates for mutual TLS, which encrypts. Each text may be `file:/PATH`, which is read each second. */
	readonly tls?: TlsOptions;
	/** The identity and the rules of a mesh, instead of `tls`. `runInMesh` of `@flotilla/mesh` sets it. */
	readonly mesh?: Mesh;
	/**
	 * The name of this instance, by which others address it. By default, the data directory stores a generated
	 * one.
	 */
	readonly instance?: string;
	/** The zone of this process. Its calls go to instances of the same zone while these are not overloaded. */
	readonly zone?: string;
	/**
	 * The version of its app, such as `1.4.0`. Releases get calls in proportion to their weights. Only for a
	 * registry on the database server; others know it themselves.
	 */
	readonly release?: string;
	/** The share of this instance in the weight of its release, greater than 0. Default: 1. See `release`. */
	readonly weight?: number;
}

export interface PeersParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** `undefined` when this process is alone. */
	readonly transport:
		| (TransportOptions & { readonly registry: Registry; readonly connections: Connections })
		| undefined;
	/** The name of this instance. */
	readonly instance: string;
	/** The services of this process, with their major versions: `orders@1`. */
	readonly serves: readonly string[];
	/** The names of the app's sharded services, and the shard that this process serves of them. */
	readonly sharded?: { readonly services: readonly string[]; readonly shard: number };
	/** Differences from the usual policy for calls, by name of the called service. */
	readonly policies: Readonly<Record<string, Partial<Policy>>>;
	readonly limits: Limits;
}

/** Any instance of a service, or the one with that name. */
export interface PeerAddress {
	/** The name of the service, `orders`, or with its major version, `orders@1`. Either may be a result of `onShard`. */
	readonly service: string;
	readonly instance?: string;
}

/** The connection of this process to the others of its fleet: serves their requests and sends its own. */
export class Peers {
	/** The connections to other instances; `undefined` when this process is alone. */
	readonly instances: Instances | undefined;
	readonly routes: TenantRoutes;
	readonly #parts: PeersParts;
	/** All names under which requests reach this process. Events go to any version of a subscriber. */
	readonly #names: readonly string[];
	readonly #handlers = new Map<string, RequestHandler>();
	#server: TransportServer | undefined;

	constructor(parts: PeersParts) {
		this.#parts = parts;
		const { host, telemetry, transport, instance, serves, policies, limits } = parts;
		const { services = [], shard = 0 } = parts.sharded ?? {};
		this.routes = new TenantRoutes(services);
		this.#names = serves
			.flatMap((service) => [service, serviceName(service)])
			.flatMap((name) =>
				services.includes(serviceName(name)) ? [name, onShard(name, shard)] : name,
			);
		if (transport === undefined) return;
		const { registry, token, tls, mesh, zone } = transport;
		this.instances = transport.connections.outgoing({
			host,
			telemetry,
			registry,
			token,
			tls,
			mesh,
			instance,
			serves,
			zone,
			policies,
			limits,
			routes: this.routes,
		});
	}

	get instance(): string {
		return this.#parts.instance;
	}

	/** The address for other processes; `undefined` when it does not listen. */
	get address(): Address | undefined {
		return this.#server?.address;
	}

	/** Whether other processes can reach this one once it has started. */
	get willListen(): boolean {
		return this.#parts.transport?.listen !== undefined;
	}

	/** `undefined` when this process is in no mesh. */
	get mesh(): Mesh | undefined {
		return this.#parts.transport?.mesh;
	}

	/** Whether a service runs in this process. */
	serves(service: string): boolean {
		return this.#names.includes(service);
	}

	/**
	 * Registers a handler that sends more than one reply, as for calls. Call it before `listen`.
	 *
	 * @throws {TypeError} The name is taken, or does not have 1 to 100 printable ASCII characters.
	 */
	handleRequests(name: string, handler: RequestHandler): void {
		checkHandlerName(name);
		if (this.#handlers.has(name)) throw new TypeError(`Two features handle '${name}'.`);
		this.#handlers.set(name, handler);
	}

	/** Registers a handler for requests and messages with that name. Throws like `handleRequests`. */
	handle(name: string, handler: PeerHandler): void {
		const failed = (error: unknown): void => {
			const { stack } = (error ?? {}) as { readonly stack?: unknown };
			const fields = { handler: name, error: String(error), stack };
			this.#parts.telemetry.log('error', 'a request of another instance failed', fields);
		};
		this.handleRequests(name, responding(handler, failed));
	}

	/** Starts to accept connections from other processes. */
	async listen(): Promise<void> {
		const { host, telemetry, transport, instance } = this.#parts;
		if (transport?.listen === undefined) return;
		const { listen, token, tls, mesh } = transport;
		this.#server = await transport.connections.listen({
			host,
			listen,
			token,
			tls,
			mesh,
			instance,
			handlers: this.#handlers,
			serves: this.#names,
			rejected: ({ message }, remote) =>
				telemetry.log('warn', 'a connection was rejected', { remote, error: message }),
		});
	}

	/**
	 * Sends a request once and resolves with its response. A service of this process responds without the
	 * network.
	 *
	 * @throws {FlotillaError} The error of the handler; `FLOTILLA_UNAVAILABLE` when no instance can be reached;
	 *   `FLOTILLA_CONNECTION_LOST` when no response arrives within the limit `peerTimeoutMs`, although the handler may
	 *   have run.
	 */
	async request(to: PeerAddress, name: string, body: Body | Encodable): Promise<Uint8Array> {
		checkHandlerName(name);
		if (this.#isHere(to)) return new Promise((...settle) => this.#askHere(name, body, ...settle));
		return ask(await this.#connectionTo(to), this.#requestOf(to.service, name, body));
	}

	/** Like `request`, to every known instance of a service, this one too. An instance may get it twice. */
	requestAll(service: string, name: string, body: Body): readonly Promise<Uint8Array>[] {
		checkHandlerName(name);
		const others = (this.instances?.all(service, true) ?? [])
			.filter((opening) => opening !== undefined)
			.map(async (opening) => ask(await opening, this.#requestOf(service, name, body)));
		return this.serves(service) ? [this.request({ service }, name, body), ...others] : others;
	}

	#requestOf(of: string, name: string, body: Body | Encodable): Parameters<typeof ask>[1] {
		const { host, limits } = this.#parts;
		return { name, body, of, clock: host.clock, timeoutMs: limits.peerTimeoutMs };
	}

	/**
	 * Like `request`, to an instance that serves a tenant. That is any instance, unless the service is sharded.
	 *
	 * @throws {FlotillaError} Also `FLOTILLA_WRONG_SHARD`: the tenant is moving.
	 */
	async requestFor(
		{ service, tenant }: { readonly service: string; readonly tenant: string | undefined },
		name: string,
		body: Body,
	): Promise<Uint8Array> {
		let to = this.routes.nameFor(service, tenant);
		for (let redirects = 0; ; redirects++) {
			try {
				return await this.request({ service: to }, name, body);
			} catch (error) {
				if (isFlotillaError(error, 'FLOTILLA_UNAVAILABLE')) this.routes.forget(service, tenant);
				const redirect = redirectIn(error, service);
				if (redirect !== undefined) this.routes.learn(redirect);
				if (redirect?.shard === undefined || redirects >= transportLimits.shardRedirects)
					throw error;
				to = onShard(service, redirect.shard);
			}
		}
	}

	/** Sends a message that gets no response and may be lost. Throws like `request` if no instance can be reached. */
	async send(to: PeerAddress, name: string, body: Body): Promise<void> {
		checkHandlerName(name);
		if (this.#isHere(to)) this.#askHere(name, body);
		else (await this.#connectionTo(to)).notify(name, body);
	}

	/**
	 * Sends a message to every known instance of a service, this one too. Each copy may get lost.
	 *
	 * @param to.mayWait Whether the message waits for connections that are being opened.
	 * @returns The number of instances to which it was not sent.
	 */
	async broadcast(
		{ service, mayWait }: { readonly service: string; readonly mayWait: boolean },
		name: string,
		body: Body,
	): Promise<number> {
		checkHandlerName(name);
		if (this.serves(service)) this.#askHere(name, body);
		// The registry may list this instance, and another one under several addresses.
		const notified = new Set([this.instance]);
		const sent = (this.instances?.all(service, mayWait) ?? []).map(async (opening) => {
			const connection = await opening;
			if (connection?.serves.has(service) !== true) return false;
			if (!notified.has(connection.peer)) connection.notify(name, body);
			notified.add(connection.peer);
			return true;
		});
		const outcomes = await Promise.all(sent.map((one) => one.catch(() => false)));
		return outcomes.filter((wasSent) => !wasSent).length;
	}

	/** Resolves when an instance of a service can be reached. Throws like `request`. */
	async reach(service: string): Promise<void> {
		await this.#connectionTo({ service });
	}

	/** Rejects new connections and requests; those in progress continue. */
	async drain(): Promise<void> {
		await this.#server?.drain();
	}

	/** Resolves after `drain` when no other process awaits a response, or soon. */
	async empty(): Promise<void> {
		await this.#server?.empty();
	}

	close(): void {
		this.#server?.close();
		this.instances?.close();
	}

	#isHere({ service, instance = this.instance }: PeerAddress): boolean {
		return instance === this.instance && this.serves(service);
	}

	/** Sends a request to this instance itself. Its handler and its caller notice no difference. */
	#askHere(
		name: string,
		body: Body | Encodable,
		resolve: (response: Uint8Array) => void = () => {},
		reject: (error: FlotillaError) => void = () => {},
	): void {
		const { instance, serves } = this.#parts;
		const caller: ResponseSink = {
			peer: { instance, serves },
			isHeld: false,
			respond: (_, kind, response) => {
				if (kind === frameKind.reply) resolve(copyOf(response));
				else reject(decodeError(copyOf(response)));
			},
			item: () => {},
		};
		const request = new IncomingRequest(caller, 0);
		const handle = (): void =>
			handleRequest({ instance, handlers: this.#handlers }, name, copyOf(body), request);
		this.#parts.host.clock.detach(handle);
	}

	async #connectionTo({ service, instance }: PeerAddress): Promise<ClientConnection> {
		if (this.instances === undefined) {
			const message = `${service} does not run in this process, which has no \`transport\` to reach others.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		}
		if (instance !== undefined) return this.instances.named(service, instance);
		const chosen = this.instances.service(service).choose();
		const { connection } = chosen instanceof Promise ? await chosen : chosen;
		if (connection !== undefined) return connection;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', `The instance of ${service} has just stopped.`);
	}
}

function copyOf(body: Body | Encodable): Uint8Array {
	if (typeof body === 'string') return new TextEncoder().encode(body);
	if (!('writeTo' in body)) return new Uint8Array(body);
	const copy = new Uint8Array(body.sizeBytes);
	body.writeTo(Buffer.from(copy.buffer), 0);
	return copy;
}
