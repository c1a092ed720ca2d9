import { globSync } from 'node:fs';
import { type App, FlotillaError } from 'flotilla';
import { namesFile } from 'flotilla/internal';
import type { RunOptions } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { followSecret } from '../config/follow-secret.ts';

/** Creates the configured database engine, and imports only its code. Connects to nothing. */
export async function databasesOf(
	{ name }: App,
	{ databases, member = '', members = '', protocol, projectDir }: Settings,
): Promise<RunOptions['databases']> {
	if (member || members || protocol) {
		const { replicated } = await import('flotilla/replication');
		return replicated({ member, members, protocol });
	}
	if (databases === undefined || typeof databases === 'object') return databases;
	const url = namesFile(databases) ? followSecret("'databases'", databases, checkUrl) : databases;
	try {
		const { postgres } = await import('@flotilla/postgres');
		return postgres({ url, prefix: `${name.replaceAll('-', '_')}_` });
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		// `flotilla new` puts the package there, because no registry has it yet.
		const [tarball] = globSync('vendor/flotilla-postgres-*.tgz', { cwd: projectDir });
		const source = tarball === undefined ? '@flotilla/postgres' : `./${tarball}`;
		const message =
			"The setting 'databases' wants the package @flotilla/postgres, which is not installed. " +
			`Run \`npm install ${source}\`.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}

function checkUrl(name: string, url: string): void {
	if (/^postgres(?:ql)?:\/\//.test(url)) return;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `The file of ${name} has no postgres:// URL.`);
}
