import { globSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build, createServer, defaultClientConditions } from 'vite';
import { isFresh, writeStamp } from './freshness.mjs';

/** Paths that a page may ask the gateway for. */
const OF_THE_GATEWAY = '^/(?:v\\d+/|openapi\\.json$|graphql$|health/|metrics$)';

const jsxSourceOf = (workspace) =>
	JSON.parse(readFileSync(join(workspace, 'tsconfig.page.json'), 'utf8')).compilerOptions
		.jsxImportSource;

const settingsOf = (root, directory) => ({
	root: join(root, directory, 'src/page'),
	configFile: false,
	envDir: false,
	publicDir: false,
	clearScreen: false,
	// A page works at every path that the gateway serves it at.
	base: './',
	// Workspaces are taken from their sources: dist need not be built.
	resolve: { conditions: ['flotilla-src', ...defaultClientConditions] },
	oxc: { jsx: { runtime: 'automatic', importSource: jsxSourceOf(join(root, directory)) } },
});

/** Bundles a page. Commands that do this at the same time leave one whole bundle. */
export async function buildPage(root, directory) {
	const startedMs = performance.now();
	const bundle = join(root, directory, 'dist/page');
	const fresh = join(root, '.flotilla', `page-${process.pid}`);
	let sources = [];
	try {
		await build({
			...settingsOf(root, directory),
			logLevel: 'warn',
			plugins: [
				{
					// Lazily loaded scripts have no dependencies, so the page needs no preloading.
					name: 'plain-imports',
					enforce: 'pre',
					load: (id) =>
						id.endsWith('vite/preload-helper.js')
							? 'export const __vitePreload = (load) => load();'
							: undefined,
				},
				{
					name: 'sources',
					generateBundle() {
						sources = [...this.getModuleIds()];
					},
				},
			],
			build: {
				outDir: fresh,
				emptyOutDir: true,
				target: ['chrome123', 'firefox128', 'safari17.5'],
				// The policy of the gateway allows no data: addresses and no inline scripts.
				assetsInlineLimit: 0,
				modulePreload: { polyfill: false },
				reportCompressedSize: false,
				// React's libraries mark their modules with 'use client', which means nothing to a page.
				rolldownOptions: { checks: { moduleLevelDirective: false } },
			},
		});
		rejectExternal(join(fresh, 'index.html'));
		// An imported style sheet is not among the modules.
		const styles = globSync(join(root, directory, 'src/page/**/*.css'));
		writeStamp(root, fresh, [...sources, ...styles]);
		mkdirSync(dirname(bundle), { recursive: true });
		rmSync(bundle, { recursive: true, force: true });
		renameSync(fresh, bundle);
	} catch (error) {
		// Another command may have been faster: a directory with files is not replaced.
		if (!['ENOTEMPTY', 'EEXIST', 'EPERM'].includes(error.code) || !isFresh(root, bundle))
			throw error;
	} finally {
		rmSync(fresh, { recursive: true, force: true });
	}
	console.error(`pages: built ${directory} in ${Math.round(performance.now() - startedMs)} ms`);
}

/** A page loads from its own origin only. The gateway allows inline code by its hash, but not attributes. */
function rejectExternal(html) {
	const text = readFileSync(html, 'utf8').replaceAll(/<a\s[^>]*>/gi, '');
	const [external] =
		/\s(?:src|href)\s*=\s*["']?(?:[a-z][a-z0-9+.-]*:)?\/\/[^"'\s>]*/i.exec(text) ?? [];
	if (external) throw new Error(`${html} loads something from elsewhere:${external}`);
	const [inline] = /\son[a-z]+\s*=|\sstyle\s*=/i.exec(text) ?? [];
	if (inline) throw new Error(`${html} has ${inline.trim()} inline, which browsers would reject`);
}

/** Serves the sources of a page, reloading as they change, until the process is stopped. */
export async function watchPage(root, directory, target) {
	const server = await createServer({
		...settingsOf(root, directory),
		cacheDir: join(root, '.flotilla/vite'),
		server: { host: '127.0.0.1', proxy: { [OF_THE_GATEWAY]: { target, changeOrigin: true } } },
	});
	await server.listen();
	server.printUrls();
	console.error(`pages: ${directory} asks ${target}, which must be running (npm start)`);
}
