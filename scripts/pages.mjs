// Brings the browser pages of all workspaces up to date: bundles each `src/page/index.html` into
// `dist/page/`, which the gateway serves. Prints nothing when nothing is to do.
//
//   npm run pages                                builds what is stale
//   npm run pages -- storefront                  only the pages whose directory holds this word
//   npm run pages -- --watch storefront          a development server that reloads as you type
//   npm run pages -- --watch storefront --target http://127.0.0.1:9000     beside a shop elsewhere
//
// A workspace with a page has (packages/api-page is the shortest example):
//
//   src/page/index.html      the entry. It names scripts and styles by relative paths and has none in
//                            attributes, which the Content-Security-Policy of the gateway rejects
//   src/page/**/*.tsx, *.ts  on the `jsxImportSource` of tsconfig.page.json, which stands in devDependencies, as it is bundled
//   src/page/**/*.test.ts    run by Node, so they import no `.tsx`; tests/features/browser has the others
//   src/index.ts             `export const directory: URL = new URL('../dist/page/', import.meta.url)`
//   package.json             "files" without hidden ones: "!dist/**/.*"
//   tsconfig.json            for Node, "include": ["src/*.ts"]
//   tsconfig.page.json       for the page, with the DOM and without Node; tsconfig.page-test.json for
//                            its tests. The tsconfig.json of the root refers to all three
//
// and is served by `gateway(fleet, { pages: [{ at: '/', directory }] })`.
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { isFresh } from './pages/freshness.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

const { values, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		watch: { type: 'boolean', default: false },
		target: { type: 'string', default: 'http://127.0.0.1:8080' },
	},
});

function chosen() {
	const entries = globSync('{packages,examples,examples/*}/*/src/page/index.html', {
		cwd: root,
	}).sort();
	const directories = entries.map((entry) => join(entry, '../../..'));
	const found = directories.filter(
		(directory) => positionals.length === 0 || positionals.some((word) => directory.includes(word)),
	);
	if (found.length > 0) return found;
	throw new Error(
		`no page is called ${positionals.join(', ')}; there are: ${directories.join(', ')}`,
	);
}

try {
	const directories = chosen();
	if (values.watch && directories.length !== 1)
		throw new Error('name one page, as in --watch storefront');
	for (const directory of directories) {
		if (!values.watch && isFresh(root, join(root, directory, 'dist/page'))) continue;
		// Only now: it takes longer to load than to find out that nothing is to do.
		const { buildPage, watchPage } = await import('./pages/vite.mjs');
		if (values.watch) await watchPage(root, directory, values.target);
		else await buildPage(root, directory);
	}
} catch (error) {
	console.error(`\npages: ${error.message}\n`);
	process.exitCode = 1;
}
