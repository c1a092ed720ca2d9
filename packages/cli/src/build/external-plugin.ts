import { isBuiltin } from 'node:module';
import { isAbsolute } from 'node:path';
import { shownPath } from '@flotilla/server/cli';
import type { Plugin } from 'rolldown';
import { ownerOf, packageOf, pathBetween, placeOf } from './layout.ts';
import type { UnbundledPackages } from './packages.ts';
import { MANIFEST } from './runtime/manifest.ts';

/** Stands for an optional peer of the platform. It fails as in Node, if the part that needs it is ever loaded. */
const MISSING = '\0missing:';

/** Keeps unbundled packages and native addons out of the bundle, and rejects missing packages. */
export function externalPlugin(root: string, packages: UnbundledPackages): Plugin {
	return {
		name: 'external',
		load: {
			filter: { id: /^\0missing:/ },
			handler(id) {
				const message = JSON.stringify(`Cannot find package '${id.slice(MISSING.length)}'`);
				// As CommonJS, it has every name that is imported from it.
				return `module.exports = {}; throw Object.assign(new Error(${message}), { code: 'ERR_MODULE_NOT_FOUND' });`;
			},
		},
		resolveId: {
			filter: { id: /^[^.]|\.node$/ },
			async handler(specifier, importer, { kind }) {
				if (importer === undefined || isBuiltin(specifier)) return null;
				const found = await this.resolve(specifier, importer, { kind });
				if (found === null) {
					// Libraries try optional packages in this way, and handle the error.
					if (kind !== 'import-statement' && ownerOf(importer) !== 'user') return false;
					if (ownerOf(importer) === 'platform') return MISSING + specifier;
					const message = `${shownPath(importer)} imports '${specifier}', which is not installed.`;
					throw Object.assign(new Error(message), { stack: '' });
				}
				if (!isAbsolute(found.id)) return found;
				const directory = packageOf(found.id);
				if (found.id.endsWith('.node')) packages.add(directory);
				if (!packages.directories.has(directory)) return found;
				return { id: pathBetween(MANIFEST, placeOf(root, found.id)), external: true };
			},
		},
	};
}
