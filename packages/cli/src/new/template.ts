import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The database of a new project. */
export type DatabaseKind = 'sqlite' | 'postgres';

const PORT_SETTING = '\tport: 8080,\n';
const SERVER = `	// A server for development. The variable FLOTILLA_DATABASE overrides it, and may have a password.
	databases: 'postgres://postgres@127.0.0.1:5432/postgres',
`;
const ABOUT_DIRECTORY = /^The data is in `.*\n\n/m;
const ABOUT_SERVER = `
## The database

\`npm run dev\` and \`npm start\` need the PostgreSQL server that \`flotilla.config.ts\` names. This starts one for development, which only this
machine reaches:

\`\`\`sh
docker run --rm -p 127.0.0.1:5432:5432 -e POSTGRES_HOST_AUTH_METHOD=trust postgres:17
\`\`\`

In production, pass the URL in \`FLOTILLA_DATABASE\`, so that the password is in no file and no list of processes. Tests and simulations need no server.
`;

/** The name of the template, which is a working project. */
const TEMPLATE_NAME = 'my-app';

/** npm does not publish files with these names, so the template stores them without their dot. */
const DOTLESS = new Set(['gitignore', 'dockerignore']);

const directory = fileURLToPath(new URL('../../templates/app', import.meta.url));

/**
 * Returns the files of a new project by path.
 *
 * @param options.hasVendor Whether its packages lie beside it, for its image to bring along.
 */
export function projectFiles(
	name: string,
	{ hasVendor, database }: { readonly hasVendor: boolean; readonly database: DatabaseKind },
): ReadonlyMap<string, string> {
	const files = new Map<string, string>();
	for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
		if (!entry.isFile()) continue;
		const source = join(entry.parentPath, entry.name);
		const path = join(relative(directory, entry.parentPath), dotted(entry.name));
		const lines = readFileSync(source, 'utf8').replaceAll(TEMPLATE_NAME, name).split('\n');
		files.set(path, lines.filter((line) => hasVendor || !/\bvendor\b/.test(line)).join('\n'));
	}
	if (database === 'postgres') {
		const change = (path: string, edit: (text: string) => string): void =>
			void files.set(path, edit(files.get(path) ?? ''));
		change('flotilla.config.ts', (text) => text.replace(PORT_SETTING, `${PORT_SETTING}${SERVER}`));
		change('README.md', (text) =>
			text.replace(ABOUT_DIRECTORY, '').trimEnd().concat('\n', ABOUT_SERVER),
		);
	}
	return files;
}

function dotted(name: string): string {
	return DOTLESS.has(name) ? `.${name}` : name;
}
