import { resolve } from 'node:path';
import { FlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { type Address, writeWhole } from 'flotilla/run';
import { inTurn } from '../in-turn.ts';
import type { DataPlane } from '../member/data-plane.ts';
import { type JoinOptions, joinMesh } from '../member/join.ts';
import { checkListed, endpointsIn } from '../member/registry.ts';
import { providerName } from '../xds/resources.ts';
import { XdsServer } from '../xds/xds-server.ts';

/** The options of an agent. */
export interface AgentOptions extends JoinOptions {
	/** The directory for the certificates and the socket. Only its owner can read it. */
	readonly directory: string;
	/** Where the app serves the protocol of the transport; absent if it only calls. */
	readonly listen?: Address | undefined;
	readonly release?: string | undefined;
}

/** A running agent. */
export interface MeshAgent extends AsyncDisposable {
	/** The environment variables for its app: `GRPC_XDS_BOOTSTRAP` and `FLOTILLA_MESH_DIR`. */
	readonly environment: Readonly<Record<string, string>>;
}

/** The longest path of a Unix socket on macOS; Linux allows four bytes more. */
const SOCKET_PATH_BYTES = 103;

/**
 * Joins a mesh for an app in another language: keeps its certificates fresh in a directory, and serves xDS there. No call
 * passes through the agent. Throws like `runInMesh`.
 */
export async function meshAgent(service: string, options: AgentOptions): Promise<MeshAgent> {
	const { listen, release } = options;
	const directory = resolve(options.directory);
	const socket = `${directory}/xds.sock`;
	if (Buffer.byteLength(socket) > SOCKET_PATH_BYTES) {
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			`The path ${socket} is too long for a socket. Choose a directory with a shorter path.`,
		);
	}
	checkListed(listen?.host, release);
	const { disk } = nodeHost();
	await using opened = new AsyncDisposableStack();
	const member = opened.use(await joinMesh({ ...options, directory, services: [service] }));
	const written = new Map<string, string>();
	const write = inTurn(async () => {
		for (const [name, text] of Object.entries(filesOf(member.plane, directory))) {
			if (written.get(name) !== text) await writeWhole(disk, directory, name, text, 0o600);
			written.set(name, text);
		}
	});
	await write();
	member.alsoStore(write);
	await disk.remove(socket);
	await opened.use(new XdsServer(member)).listen(socket);
	if (listen !== undefined) await member.register({ serves: [service], ...listen, release });
	const running = opened.move();
	return {
		environment: {
			GRPC_XDS_BOOTSTRAP: `${directory}/bootstrap.json`,
			FLOTILLA_MESH_DIR: directory,
		},
		[Symbol.asyncDispose]: () => running.disposeAsync(),
	};
}

function filesOf(
	{ identity, snapshot, self }: DataPlane,
	directory: string,
): Record<string, string> {
	const config = {
		certificate_file: `${directory}/identity.pem`,
		private_key_file: `${directory}/identity.pem`,
		ca_certificate_file: `${directory}/authorities.pem`,
		refresh_interval: '1s',
	};
	return {
		'authorities.pem': snapshot.authorities.join(''),
		// One file, so that a renewal replaces both at once.
		'identity.pem': identity.certificate + identity.privateKey,
		'policy.json': JSON.stringify(snapshot.policy),
		'instances.json': JSON.stringify(Object.fromEntries(endpointsIn(snapshot, 'port'))),
		'bootstrap.json': JSON.stringify({
			xds_servers: [
				{
					server_uri: `unix://${directory}/xds.sock`,
					channel_creds: [{ type: 'insecure' }],
					server_features: ['xds_v3'],
				},
			],
			node: { id: self.uri, locality: {} },
			certificate_providers: { [providerName]: { plugin_name: 'file_watcher', config } },
		}),
	};
}
