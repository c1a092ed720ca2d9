// `npm run site`: builds the documentation site into site/dist, from the Markdown of the repository, and checks its
// links. `npm run site -- preview` then serves it. SITE_URL is the address at which it will be published.
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { repositoryUrlOf } from './release/repository-url.ts';
import { forStarlight, PICTURES, SOURCES, slugOf } from './site/pages.ts';
import { sidebarOf } from './site/sidebar.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const directory = join(root, 'site');
const content = join(directory, 'src/content');

const read = (path: string) => ({ path, text: readFileSync(join(root, path), 'utf8') });

function write(path: string, text: string): void {
	mkdirSync(dirname(join(content, path)), { recursive: true });
	writeFileSync(join(content, path), text);
}

/** Writes everything that site/astro.config.mjs reads. */
function writeContent(url: URL): void {
	const paths = new Set(globSync(SOURCES, { cwd: root }));
	const site = { base: url.pathname.replace(/\/$/, ''), paths, repository: repositoryUrlOf(root) };
	rmSync(content, { recursive: true, force: true });
	for (const path of paths) {
		write(`docs/${slugOf(path) || 'index'}.md`, forStarlight(read(path), site));
	}
	cpSync(join(root, PICTURES), join(content, 'public/pictures'), { recursive: true });
	cpSync(join(root, 'packages/console/src/page/icon.svg'), join(content, 'public/favicon.svg'));
	const { base, repository } = site;
	const sidebar = sidebarOf(read('docs/README.md'));
	write('settings.json', JSON.stringify({ origin: url.origin, base, repository, sidebar }));
}

const [command = 'build', ...options] = process.argv.slice(2);
if (command !== 'preview') writeContent(new URL(process.env.SITE_URL || 'http://localhost:4321'));
const { status } = spawnSync(join(directory, 'node_modules/.bin/astro'), [command, ...options], {
	cwd: directory,
	stdio: 'inherit',
	env: { ...process.env, ASTRO_TELEMETRY_DISABLED: '1' },
});
process.exitCode = status ?? 1;
