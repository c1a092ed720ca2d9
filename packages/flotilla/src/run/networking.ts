// Imported only by a process with a `transport`. A process that runs alone needs no connections.

import type { CallPipeline } from '../call/call-pipeline.ts';
import { callHandler } from '../call/call-request.ts';
import { CallServer } from '../call/call-server.ts';
import { remoteHandler } from '../call/remote-call.ts';
import type { Host } from '../host/host.ts';
import { loggerOf } from '../service/running-service.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import { checkingPeer } from '../transport/handlers.ts';
import type { IncomingRequest } from '../transport/incoming-request.ts';

export { connections } from '../transport/discovery/connections.ts';
export { withToken } from './fleet-token.ts';
export { checkRegistry, openRegistry } from './open-registry.ts';

/** Serves the calls of other instances, and sends them the calls of services that do not run here. */
export function connectCalls(
	calls: CallPipeline,
	peers: Peers,
	{ host, telemetry }: { readonly host: Host; readonly telemetry: Telemetry },
): void {
	const server = new CallServer(calls);
	const call = (body: Uint8Array, request: IncomingRequest): void => server.call(body, request);
	peers.handleRequests(callHandler, checkingPeer(call));
	const { instances } = peers;
	if (instances === undefined) return;
	calls.callElsewhere((operation) => ({
		operation,
		run: remoteHandler({ host, instances, deadlines: calls.deadlines }, operation),
		logger: loggerOf(telemetry, operation.service),
	}));
}
