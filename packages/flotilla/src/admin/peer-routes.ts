import { z } from 'zod';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import { ask } from '../transport/ask.ts';
import type { ListedInstance } from '../transport/discovery/instances.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import type { Peer } from '../transport/incoming-request.ts';
import { gatewayIdentity } from '../transport/mesh.ts';
import {
	failureOf,
	type NamedRoute,
	parseMessage,
	type Route,
	RunRequest,
	RunResult,
	Survey,
	SurveyRequest,
} from './route.ts';

export interface PeerParts {
	readonly host: Host;
	readonly peers: Peers;
	/** The configured operator token. */
	readonly token: string | undefined;
}

const Forwarded = z.union([
	z.object({ proof: z.string().optional(), survey: SurveyRequest }),
	z.object({ proof: z.string().optional(), run: RunRequest }),
]);

/** Creates a route over the transport to each instance that the registry lists for these services. */
export async function peerRoutes(
	parts: PeerParts,
	services: readonly string[],
): Promise<readonly NamedRoute[]> {
	const listed = (await parts.peers.instances?.listed(services)) ?? [];
	return listed.map((instance) => peerRoute(parts, instance));
}

function peerRoute(parts: PeerParts, { address, services, connect }: ListedInstance): NamedRoute {
	const { host, peers } = parts;
	const proof = peers.mesh && proofOf(parts, peers.mesh.self.uri);
	const send = async (message: object, timeoutMs: number): Promise<string> => {
		const body = JSON.stringify({ proof, ...message });
		const request = { name: 'admin', body, of: services.join(', '), clock: host.clock, timeoutMs };
		const response = await ask(await connect(), request).catch((cause: unknown) => {
			if (!isFlotillaError(cause, 'FLOTILLA_CONNECTION_LOST')) throw cause;
			throw new FlotillaError(
				'FLOTILLA_ADMIN_NO_RESPONSE',
				`The process at ${address} did not respond.`,
				{ cause },
			);
		});
		return new TextDecoder().decode(response);
	};
	return {
		name: address,
		services,
		survey: async (request) => {
			const { peer } = await connect();
			if (peer === peers.instance) return { processes: [], failures: [] };
			try {
				const text = await send({ survey: { ...request, forward: false } }, request.timeoutMs);
				return parseMessage(Survey, text, 'FLOTILLA_OUTPUT_INVALID');
			} catch (error) {
				const failure = failureOf(error, { process: peer, services });
				return { processes: [], failures: [{ ...failure, effect: 'none' }] };
			}
		},
		run: async (run) =>
			parseMessage(RunResult, await send({ run }, run.timeoutMs), 'FLOTILLA_OUTPUT_INVALID'),
	};
}

/**
 * Serves a request that another process has forwarded. It is never forwarded again.
 *
 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`, or an error of the operation.
 */
export async function serveForwarded(
	parts: PeerParts & { readonly local: Route },
	body: string,
	peer: Peer,
): Promise<string> {
	const message = parseMessage(Forwarded, body, 'FLOTILLA_INPUT_INVALID');
	if (!mayForward(parts, peer, message.proof)) {
		throw new FlotillaError(
			'FLOTILLA_FORBIDDEN',
			'In a mesh, only a gateway or a process with the same operator token may forward admin operations. Use the address of a gateway process.',
		);
	}
	const { local } = parts;
	return JSON.stringify(
		await ('run' in message ? local.run(message.run) : local.survey(message.survey)),
	);
}

/** Without a mesh, the processes of a fleet trust each other: the handshake has authenticated the peer. */
function mayForward(parts: PeerParts, { certified }: Peer, proof = ''): boolean {
	if (parts.peers.mesh === undefined) return true;
	if (certified === undefined) return false;
	if (certified.services.includes(gatewayIdentity)) return true;
	const { crypto } = parts.host;
	const expected = proofOf(parts, certified.uri);
	return expected !== undefined && crypto.equal(crypto.digest(proof), crypto.digest(expected));
}

/** Proves knowledge of the token without revealing it. It is bound to the sender's certificate, so a receiver cannot reuse it. */
function proofOf({ host, token }: PeerParts, sender: string): string | undefined {
	if (token === undefined) return undefined;
	return Buffer.from(host.crypto.hmac(token, `flotilla admin ${sender}`)).toString('base64url');
}
