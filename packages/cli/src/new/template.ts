import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { PackageManager } from './machine.ts';
import { ORMS, type Orm, type OrmName } from './orms.ts';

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

const GUARD = /remove `[^`]+` from/;
const ABOUT_PGLITE =
	'Development, tests and simulations run on PGlite, a PostgreSQL inside the process. In production, pass the URL of a server in `FLOTILLA_DATABASE`.';

/** The name of the template, which is a working project. */
const TEMPLATE_NAME = 'my-app';

/** npm does not publish files with these names, so the template stores them without their dot. */
const DOTLESS = new Set(['gitignore', 'dockerignore']);

const templates = fileURLToPath(new URL('../../templates', import.meta.url));

export interface TemplateOptions {
	/** Whether its packages lie beside it, for its image to bring along. */
	readonly hasVendor: boolean;
	readonly database?: DatabaseKind | undefined;
	/** The files in the template of this name add to those of `app`, or replace them. */
	readonly orm?: OrmName | undefined;
	/** Default: npm. */
	readonly manager?: PackageManager;
}

/** Returns the files of a new project by path. */
export function projectFiles(
	name: string,
	{ hasVendor, database, orm, manager }: TemplateOptions,
): ReadonlyMap<string, string> {
	const files = new Map<string, string>();
	for (const [path, text] of [...filesOf('app'), ...(orm === undefined ? [] : filesOf(orm))]) {
		const lines = text.replaceAll(TEMPLATE_NAME, name).split('\n');
		files.set(path, lines.filter((line) => hasVendor || !/\bvendor\b/.test(line)).join('\n'));
	}
	const change = (path: string, edit: (text: string) => string): void =>
		void files.set(path, edit(files.get(path) ?? ''));
	if (orm !== undefined) change('README.md', (text) => withOrm(text, ORMS[orm], database));
	if (database === 'postgres') {
		change('flotilla.config.ts', (text) => text.replace(PORT_SETTING, `${PORT_SETTING}${SERVER}`));
		change('README.md', (text) =>
			text.replace(ABOUT_DIRECTORY, '').trimEnd().concat('\n', ABOUT_SERVER),
		);
	}
	if (manager === 'pnpm') {
		for (const path of ['README.md', 'Dockerfile', '.dockerignore']) change(path, forPnpm);
	}
	return files;
}

function forPnpm(text: string): string {
	return text
		.replaceAll('package-lock.json', 'pnpm-*.yaml')
		.replace('npm ci --include=dev', 'npx --yes pnpm@12 install --frozen-lockfile')
		.replaceAll(/\bnpm (?=run |test|start)/g, 'pnpm ')
		.replaceAll('npx flotilla', 'pnpm flotilla');
}

function filesOf(template: string): (readonly [path: string, text: string])[] {
	const directory = join(templates, template);
	return readdirSync(directory, { recursive: true, withFileTypes: true })
		.filter((entry) => entry.isFile())
		.map(({ parentPath, name }) => [
			join(relative(directory, parentPath), dotted(name)),
			readFileSync(join(parentPath, name), 'utf8'),
		]);
}

function withOrm(
	page: string,
	{ workflow, guard }: Orm,
	database: DatabaseKind | undefined,
): string {
	const lines = [workflow, 'The service applies new migrations when it starts.'];
	if (database === undefined) lines.push('', ABOUT_PGLITE);
	return `${page.replace(GUARD, `remove \`${guard}\` from`)}\n## The tables\n\n${lines.join('\n')}\n`;
}

function dotted(name: string): string {
	return DOTLESS.has(name) ? `.${name}` : name;
}
