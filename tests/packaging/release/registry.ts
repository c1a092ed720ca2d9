import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePort } from '../../../packages/engines/postgres/src/testing-server.ts';
import { environmentOf } from '../commands.ts';
import { root } from '../consumer.ts';
import { startInShell } from '../running.ts';

/** The commands of `scripts/release/tools`. */
export const tools: string = fileURLToPath(
	new URL('scripts/release/tools/node_modules/.bin', root),
);

/** A private registry on loopback. */
export interface Registry {
	readonly url: string;
	/** The text of an `.npmrc` that installs from it. */
	readonly forReading: string;
	/** The same with the credentials of a publisher. */
	readonly forPublishing: string;
}

/** Starts Verdaccio. It passes on requests for third-party packages, and never those for ours. */
export async function startRegistry(
	opened: AsyncDisposableStack,
	directory: string,
): Promise<Registry> {
	const upstream = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim();
	const ours = { access: '$all', publish: '$authenticated' };
	const config = {
		storage: './storage',
		auth: { htpasswd: { file: './htpasswd' } },
		uplinks: { upstream: { url: upstream, maxage: '1h' } },
		packages: {
			'{flotilla,create-flotilla}': ours,
			'@flotilla/*': ours,
			'**': { access: '$all', proxy: 'upstream' },
		},
		log: { type: 'stdout', level: 'info' },
	};
	writeFileSync(join(directory, 'verdaccio.yaml'), JSON.stringify(config));
	const host = `127.0.0.1:${await freePort()}`;
	const command = `${tools}/verdaccio --config verdaccio.yaml --listen ${host}`;
	const server = opened.use(startInShell(command, directory, environmentOf(process.execPath)));
	await server.says(/http address/);
	const url = `http://${host}/`;
	const forReading = `registry=${url}\nupdate-notifier=false\n`;
	return {
		url,
		forReading,
		forPublishing: `${forReading}//${host}/:_authToken=${await signUp(url)}\n`,
	};
}

/** @returns A token. */
async function signUp(url: string): Promise<string> {
	const response = await fetch(`${url}-/user/org.couchdb.user:publisher`, {
		method: 'PUT',
		headers: { 'content-type': 'application/json' },
		body: JSON.stringify({ name: 'publisher', password: 'only on loopback' }),
	});
	return ((await response.json()) as { readonly token: string }).token;
}
