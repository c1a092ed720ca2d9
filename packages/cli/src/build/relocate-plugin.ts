import { isAbsolute } from 'node:path';
import { type Plugin, RolldownMagicString } from 'rolldown';
import { isInside, ownerOf, placeOf } from './layout.ts';
import { type Need, needsOf, targetOf } from './needs.ts';
import { type Scan, scan } from './scan.ts';

/** The name under which rewritten modules get `importMetaOf`. */
export const IMPORT_META = '__flotillaImportMeta';

/** Returns the place of the file that starts a worker. */
export function workerPlaceOf(root: string, file: string): string {
	return ownerOf(file) === 'user'
		? `.workers/${placeOf(root, file)}.mjs`
		: modulePlaceOf(root, file);
}

/** The platform gives its workers the extension of the module that starts them. */
function modulePlaceOf(root: string, file: string): string {
	const place = placeOf(root, file);
	return ownerOf(file) === 'platform' ? place.replace(/\.[jt]s$/, '.mjs') : place;
}

/** Lets each module see its own place in the build instead of that of its chunk, and records its needs. */
export function relocatePlugin(root: string, needs: Map<string, readonly Need[]>): Plugin {
	return {
		name: 'relocate',
		transform(code, file) {
			const isScript = isAbsolute(file) && !file.endsWith('.json');
			const found = isScript && !isInside(import.meta.dirname, file) && scan(file, code);
			if (!found) return null;
			const own = needsOf(file, code, found);
			needs.set(file, own);
			for (const need of own) {
				if (need.kind === 'worker') this.emitFile({ type: 'chunk', id: need.path });
			}
			const text = relocated(code, found, { root, file });
			return { code: text.toString(), map: text.generateMap({ hires: 'boundary' }).toString() };
		},
	};
}

function relocated(
	code: string,
	{ locations, urls, workers }: Scan,
	{ root, file }: { readonly root: string; readonly file: string },
): RolldownMagicString {
	const text = new RolldownMagicString(code);
	const metaOf = (place: string): string => `${IMPORT_META}(${JSON.stringify(place)})`;
	for (const { start, end, property } of locations) {
		text.overwrite(start, end, metaOf(modulePlaceOf(root, file)) + property);
	}
	for (const { start, end, target } of urls) {
		const path = targetOf(file, target);
		const isWorker = workers.some((worker) => worker.start === start);
		const place = isWorker ? workerPlaceOf(root, path) : placeOf(root, path);
		const slash = /[\\/]$/.test(path) ? '/' : '';
		text.overwrite(start, end, `new URL(${metaOf(place + slash)}.url)`);
	}
	return text;
}
