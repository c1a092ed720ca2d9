import { readFileSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import {
	aliasesOf,
	compile,
	decodeSource,
	explainLoadFailure,
	findFile,
	isTypeScript,
	sourceOf,
} from '@flotilla/loader';
import type { Plugin } from 'rolldown';
import { ownerOf } from './layout.ts';

/** Any package.json with `"type": "module"`. */
const OF_MODULES = fileURLToPath(new URL('../../package.json', import.meta.url));

const isOfUser = (id: string): boolean => isAbsolute(id) && ownerOf(id) === 'user';

/** Has the loader find and compile the user's modules, so that they mean the same with and without a build. */
export function typescriptPlugin(): Plugin {
	const modules = new Map<string, ReturnType<typeof compile>>();
	return {
		name: 'typescript',
		async resolveId(specifier, importer, { kind }) {
			if (!isOfUser(importer ?? specifier)) return null;
			const aliased = importer && findFile(aliasesOf(specifier, pathToFileURL(importer).href));
			const path = specifier.startsWith('file:') ? fileURLToPath(specifier) : specifier;
			const named = await this.resolve(aliased ?? path, importer, { kind });
			const id = named && !named.external ? sourceOf(named.id, importer) : named?.id;
			// A start or a worker asks for an entry by its name.
			if (importer === undefined && id !== named?.id) {
				throw withoutStack(
					`${path} may be an old copy of ${id}. Name that file, or delete one of them.`,
				);
			}
			const found = id && id !== named?.id ? await this.resolve(id, importer, { kind }) : named;
			if (found === null || !isOfUser(found.id) || !isTypeScript(pathToFileURL(found.id).href))
				return found;
			const module = modules.get(found.id) ?? compiled(found.id);
			modules.set(found.id, module);
			// The bundler imports CommonJS by Node's rules only into packages of ES modules.
			return module.isCommonJs
				? found
				: { id: found.id, packageJsonPath: OF_MODULES, moduleSideEffects: true };
		},
		load(id) {
			const module = modules.get(id);
			if (module === undefined) return null;
			// The loader names the source by its URL, which the bundler would take for a relative path.
			const map = module.map ? { ...JSON.parse(module.map), sources: [id] } : null;
			return { code: module.code, map, moduleType: 'js' };
		},
	};
}

function compiled(file: string): ReturnType<typeof compile> {
	try {
		const url = pathToFileURL(file).href;
		return compile(url, decodeSource(readFileSync(file), url));
	} catch (cause) {
		throw withoutStack(explainLoadFailure(cause));
	}
}

/** The bundler would print the stack. */
function withoutStack(message: string): Error {
	return Object.assign(new Error(message), { stack: '' });
}
