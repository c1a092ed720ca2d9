import { controlClient } from '../control/control-client.ts';
import { type JoinOptions, joinMesh, storedIdentity } from './join.ts';

/** Lets the processes or threads that it starts join a mesh. A `ControlPlane` is one, too. */
export interface MeshSponsor {
	/** The control plane: `https://10.0.0.3:7401`. */
	readonly url: string;
	/**
	 * Makes a token with which one process of these services can join, within 10 minutes.
	 *
	 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`: the sponsor lacks one of them. `FLOTILLA_UNAVAILABLE`
	 */
	token(services: readonly string[]): Promise<string>;
}

/** The sponsor with the identity of the running process that has this data directory. */
export function sponsorAt(url: string, dataDir: string): MeshSponsor {
	return {
		url,
		token: async (services) => {
			const client = controlClient(url, (await storedIdentity(dataDir)).tls);
			const { token } = await client.delegate({ services: [...services] }).finally(client.close);
			return token;
		},
	};
}

/** Joins a mesh as a supervisor, which serves nothing itself. Throws like `runInMesh`. */
export async function joinAsSponsor({
	dataDir,
	...options
}: JoinOptions & {
	readonly dataDir: string;
	/** The services of all its processes. */
	readonly services: readonly string[];
}): Promise<MeshSponsor & AsyncDisposable> {
	const member = await joinMesh({ ...options, directory: `${dataDir}/mesh` });
	return {
		...sponsorAt(options.url, dataDir),
		[Symbol.asyncDispose]: () => member[Symbol.asyncDispose](),
	};
}
