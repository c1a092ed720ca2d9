import { readFile } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorTable, FlotillaError, isFlotillaError } from 'flotilla';
import { type Host, nodeHost } from 'flotilla/engine';
import { decodeText, type Mesh } from 'flotilla/internal';
import { controlClient } from '../control/control-client.ts';
import { newPrivateKey, publicKeyOf } from '../identity/certificates.ts';
import { authoritiesIn } from '../identity/join-token.ts';
import { StateFile } from '../state-file.ts';
import { DataPlane } from './data-plane.ts';
import { Member, type StoredMember } from './member.ts';

/** How a process joins a mesh. */
export interface JoinOptions {
	/** The control plane: `https://10.0.0.3:7401`. */
	readonly url: string;
	/** A join token, or the absolute path of a file with one or with the token of a pod. Unused while the mesh accepts the stored certificate. */
	readonly token?: string | undefined;
	/** The PEM file with the authorities of the mesh, for the token of a pod. A join token contains them. */
	readonly authorities?: string | undefined;
}

interface Joining extends JoinOptions {
	/** Keeps the key, the certificate and the last snapshot. It is locked. */
	readonly directory: string;
	/** The certificate must name them. */
	readonly services: readonly string[];
	readonly host?: Host | undefined;
}

const JOIN_ATTEMPTS = 3;

/** Starts a member with its stored identity, or joins with a token. */
export async function joinMesh(options: Joining): Promise<Member> {
	const { url, directory, host = nodeHost() } = options;
	if (URL.parse(url)?.protocol !== 'https:')
		misconfigured('The control plane needs a URL such as https://10.0.0.3:7401.');
	await host.disk.makeDirectory(directory);
	await host.disk.protectDirectory(directory, 'member.json');
	const lock = await host.disk.lock(`${directory}/lock`);
	try {
		const file = new StateFile<StoredMember>(host.disk, directory, 'member.json');
		const member = new Member({
			host,
			plane: await openPlane(file, host, options),
			connect: (tls) => controlClient(url, tls),
			store: (stored) => file.write(stored),
			release: () => lock.release(),
		});
		await member.start();
		return member;
	} catch (error) {
		await lock.release();
		throw error;
	}
}

async function openPlane(
	file: StateFile<StoredMember>,
	{ clock }: Host,
	options: Joining,
): Promise<DataPlane> {
	const planeOf = ({ identity, snapshot }: StoredMember): DataPlane => {
		const plane = new DataPlane(identity, snapshot, clock);
		const { services } = plane.self;
		if (options.services.every((service) => services.includes(service))) return plane;
		misconfigured(
			`The certificate of this process names only ${services.join(', ')}. Join with \`flotilla mesh token ${options.services}\`.`,
		);
	};
	const stored = await file.read();
	let kept: DataPlane | undefined;
	let unusable: unknown;
	try {
		kept = stored && planeOf(stored);
	} catch (error) {
		if (options.token === undefined) throw error;
		unusable = error;
	}
	if (kept && (options.token === undefined || !(await isRejected(options.url, kept)))) return kept;
	let joined: StoredMember;
	try {
		joined = await join(options);
	} catch (error) {
		if (kept !== undefined) return kept;
		throw joinError(error, unusable);
	}
	await file.write(joined);
	return planeOf(joined);
}

/**
 * The environment may still have the token of the first start, whose error would hide why the stored identity is unusable.
 * That token is used up, and after a rotation it does not even trust the control plane.
 */
function joinError(error: unknown, unusable: unknown): unknown {
	if (!isFlotillaError(unusable) || !isFlotillaError(error)) return error;
	if (error.code === 'FLOTILLA_UNAUTHENTICATED') return unusable;
	const message = `The join token did not help. ${error.message} The stored certificate is unusable: ${unusable.message}`;
	return new FlotillaError(error.code, message, { cause: error });
}

/** Whether the stored certificate is rejected, as after a removal or under another authority. A missing response does not count. */
async function isRejected(url: string, { tls }: DataPlane): Promise<boolean> {
	const client = controlClient(url, tls);
	const rejected = client.status().then(
		() => false,
		(error) => !isFlotillaError(error, 'FLOTILLA_DEADLINE_EXCEEDED'),
	);
	return rejected.finally(client.close);
}

/**
 * Reads the identity of a process from its data directory, for a tool that acts in its name. It is not renewed.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the directory has none. `FLOTILLA_IDENTITY_EXPIRED`
 */
export async function storedIdentity(dataDir: string): Promise<Mesh> {
	const { disk, clock } = nodeHost();
	const stored = await new StateFile<StoredMember>(disk, `${dataDir}/mesh`, 'member.json').read();
	if (stored === undefined)
		misconfigured(`${dataDir} is not the data directory of a process in a mesh.`);
	return new DataPlane(stored.identity, stored.snapshot, clock);
}

async function join({ url, token: given, authorities, services }: Joining): Promise<StoredMember> {
	if (given === undefined) {
		misconfigured(
			`This process has no certificate yet. Set FLOTILLA_JOIN_TOKEN to the output of \`flotilla mesh token ${services}\`.`,
		);
	}
	const token = (isAbsolute(given) ? await read(given) : given).trim();
	const authority = authoritiesIn(token) ?? (authorities && (await read(authorities)));
	if (!authority?.includes('BEGIN CERTIFICATE')) {
		misconfigured(
			'The join token is incomplete. The token of a pod also needs a PEM file in FLOTILLA_MESH_AUTHORITIES.',
		);
	}
	const privateKey = newPrivateKey();
	using opened = new DisposableStack();
	const client = opened.adopt(controlClient(url, { authority }), ({ close }) => close());
	for (let attempt = 1; ; attempt++) {
		try {
			const { certificate, snapshot } = await client.join({
				token,
				publicKey: publicKeyOf(privateKey),
			});
			return { identity: { certificate, privateKey }, snapshot };
		} catch (error) {
			const mayPass = isFlotillaError(error) && errorTable[error.code].status >= 429;
			if (!mayPass || attempt === JOIN_ATTEMPTS) throw error;
			await sleep(250 * attempt);
		}
	}
}

async function read(path: string): Promise<string> {
	const bytes = await readFile(path).catch(({ code }) =>
		misconfigured(`${path} cannot be read: ${code}.`),
	);
	return decodeText(bytes, path);
}

function misconfigured(message: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
