import { once } from 'node:events';
import type { Socket } from 'node:net';
import { type GrpcCall, grpcServer, statusCodes } from '@flotilla/http/grpc';
import { decodeMessage, encodeMessage } from '@flotilla/http/protobuf';
import { meshLimits } from '../limits.ts';
import type { Member } from '../member/member.ts';
import { endpointsIn } from '../member/registry.ts';
import { discoveryRequest, discoveryResponse } from './messages.ts';
import type { World } from './resources.ts';
import { type DiscoveryRequest, Subscriptions } from './subscriptions.ts';

export const adsPath =
	'/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources';

const REQUEST_SIZE = {
	entries: { max: 4 * meshLimits.services, setBy: 'a mesh needs no more' },
	depth: 3,
};

/**
 * Serves the snapshot of a member as xDS v3, on a Unix socket. Many gRPC clients speak xDS only in clear text, so it must
 * not cross the network. It keeps serving while the control plane is unavailable.
 */
export class XdsServer implements Disposable {
	readonly #member: Member;
	readonly #server = grpcServer({ methods: new Map([[adsPath, (call) => this.#serve(call)]]) });
	readonly #sockets = new Set<Socket>();
	readonly #streams = new Map<GrpcCall, Subscriptions>();
	#world: World | undefined;

	constructor(member: Member) {
		this.#member = member;
		member.plane.onChange(() => {
			this.#world = undefined;
			for (const call of this.#streams.keys()) this.#send(call);
		});
		this.#server.maxConnections = 2 * meshLimits.xdsStreams;
		this.#server.on('connection', (socket: Socket) => {
			this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
		});
	}

	async listen(path: string): Promise<void> {
		await once(this.#server.listen(path), 'listening');
	}

	[Symbol.dispose](): void {
		this.#server.close();
		for (const socket of this.#sockets) socket.destroy();
	}

	async #serve(call: GrpcCall): Promise<void> {
		if (this.#streams.size >= meshLimits.xdsStreams) {
			const message = `The agent already serves ${meshLimits.xdsStreams} streams.`;
			return call.end({ code: statusCodes.resourceExhausted, message });
		}
		const subscriptions = new Subscriptions();
		this.#streams.set(call, subscriptions);
		try {
			call.begin();
			call.stream.on('drain', () => this.#send(call));
			for await (const bytes of call.messages(meshLimits.xdsRequestBytes)) {
				subscriptions.take(
					decodeMessage(discoveryRequest, bytes, REQUEST_SIZE) as DiscoveryRequest,
				);
				// The reason outlives its stream, because a client that cannot work often ends.
				this.#member.nack(this.#streams.values().find(({ nack }) => nack)?.nack ?? null);
				this.#send(call);
			}
		} finally {
			this.#streams.delete(call);
		}
	}

	/** A client that does not read gets the latest state when it does. */
	#send(call: GrpcCall): void {
		if (!call.isWritable) return;
		const { snapshot } = this.#member.plane;
		this.#world ??= { policy: snapshot.policy, endpoints: endpointsIn(snapshot, 'httpsPort') };
		for (const response of this.#streams.get(call)?.responses(this.#world) ?? []) {
			call.send(encodeMessage(discoveryResponse, response));
		}
	}
}
