import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { decodeMessage, encodeMessage, framed, messagesOf } from '@flotilla/gateway/protobuf';
import { meshLimits } from '../limits.ts';
import type { Member } from '../member/member.ts';
import { endpointsIn } from '../member/registry.ts';
import { discoveryRequest, discoveryResponse } from './messages.ts';
import type { World } from './resources.ts';
import { type DiscoveryRequest, Subscriptions } from './subscriptions.ts';

export const adsPath =
	'/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources';

const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
const REQUEST_SIZE = {
	bytes: meshLimits.xdsRequestBytes,
	entries: 4 * meshLimits.services,
	depth: 3,
};
const status = { ok: 0, invalidArgument: 3, resourceExhausted: 8, unimplemented: 12 };

/**
 * Serves the snapshot of a member as xDS v3, on a Unix socket. Many gRPC clients speak xDS only in clear text, so it must
 * not cross the network. It also goes on while the control plane is away.
 */
export class XdsServer implements Disposable {
	readonly #member: Member;
	readonly #server = createServer();
	readonly #sockets = new Set<Socket>();
	readonly #streams = new Map<ServerHttp2Stream, Subscriptions>();
	#world: World | undefined;

	constructor(member: Member) {
		this.#member = member;
		member.plane.onChange(() => {
			this.#world = undefined;
			for (const stream of this.#streams.keys()) this.#send(stream);
		});
		this.#server.maxConnections = 2 * meshLimits.xdsStreams;
		this.#server.on('connection', (socket: Socket) => {
			this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
		});
		this.#server.on('stream', (stream: ServerHttp2Stream, headers) => {
			stream.on('error', () => {});
			if (stream.closed) return;
			if (headers[':path'] !== adsPath) refuse(stream, status.unimplemented);
			else if (this.#streams.size >= meshLimits.xdsStreams)
				refuse(stream, status.resourceExhausted);
			else void this.#serve(stream);
		});
	}

	async listen(path: string): Promise<void> {
		await once(this.#server.listen(path), 'listening');
	}

	[Symbol.dispose](): void {
		this.#server.close();
		for (const socket of this.#sockets) socket.destroy();
	}

	async #serve(stream: ServerHttp2Stream): Promise<void> {
		const subscriptions = new Subscriptions();
		let code = status.ok;
		this.#streams.set(stream, subscriptions);
		stream.respond(HEADERS, { waitForTrailers: true });
		stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': code }));
		stream.on('drain', () => this.#send(stream));
		try {
			for await (const bytes of messagesOf(
				stream.iterator({ destroyOnReturn: false }),
				REQUEST_SIZE.bytes,
			)) {
				subscriptions.take(
					decodeMessage(discoveryRequest, bytes, REQUEST_SIZE) as DiscoveryRequest,
				);
				// The reason outlives its stream, because a client that cannot work often ends.
				this.#member.nack(this.#streams.values().find(({ nack }) => nack)?.nack ?? null);
				this.#send(stream);
			}
		} catch {
			code = status.invalidArgument;
		}
		this.#streams.delete(stream);
		stream.end().resume();
	}

	/** A client that does not read gets the latest state when it does. */
	#send(stream: ServerHttp2Stream): void {
		if (stream.writableNeedDrain || !stream.writable) return;
		const { snapshot } = this.#member.plane;
		this.#world ??= { policy: snapshot.policy, endpoints: endpointsIn(snapshot, 'httpsPort') };
		for (const response of this.#streams.get(stream)?.responses(this.#world) ?? []) {
			stream.write(framed(encodeMessage(discoveryResponse, response)));
		}
	}
}

function refuse(stream: ServerHttp2Stream, code: number): void {
	stream.respond({ ...HEADERS, 'grpc-status': code }, { endStream: true });
}
