import { z } from 'zod';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import { hostLimits } from '../host/limits.ts';
import { type Tokens, tokensOf } from '../host/secrets.ts';
import { ask } from '../transport/ask.ts';
import type { ListedInstance } from '../transport/discovery/instances.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import { isAmong, proofFields } from '../transport/handshake.ts';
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
	readonly token: Tokens | undefined;
}

const Proofs = z.object({
	proof: z.string().default(''),
	otherProofs: z
		.array(z.string())
		.max(hostLimits.tokensInList - 1)
		.default([]),
});

const Forwarded = z.union([
	Proofs.extend({ survey: SurveyRequest }),
	Proofs.extend({ run: RunRequest }),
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
	const proofs = peers.mesh && proofFields(proofsOf(parts, peers.mesh.self.uri));
	const send = async (message: object, timeoutMs: number): Promise<string> => {
		const body = JSON.stringify({ ...proofs, ...message });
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
	if (!mayForward(parts, peer, [message.proof, ...message.otherProofs])) {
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
function mayForward(parts: PeerParts, { certified }: Peer, proofs: readonly string[]): boolean {
	if (parts.peers.mesh === undefined) return true;
	if (certified === undefined) return false;
	if (certified.services.includes(gatewayIdentity)) return true;
	const { crypto } = parts.host;
	return proofsOf(parts, certified.uri).some((expected) => isAmong(proofs, expected, crypto));
}

/** Proves knowledge of each token without revealing it. A proof is bound to the sender's certificate, so a receiver cannot reuse it. */
function proofsOf({ host, token }: PeerParts, sender: string): readonly string[] {
	return tokensOf(token).map((one) =>
		Buffer.from(host.crypto.hmac(one, `flotilla admin ${sender}`)).toString('base64url'),
	);
}
