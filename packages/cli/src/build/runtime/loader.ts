// Replaces @flotilla/loader in a build.

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { inspect } from 'node:util';
import { importMetaOf } from './import-meta.ts';
import { MANIFEST, type Manifest } from './manifest.ts';

let isActive = false;

const read = (place: string): Buffer => readFileSync(importMetaOf(place).filename);

/** Redirects imports of the app and its configuration to their chunks. */
export function installLoader(): void {
	if (isActive) return;
	isActive = true;
	const { entries }: Manifest = JSON.parse(read(MANIFEST).toString());
	const byUrl = new Map(entries.map((entry) => [importMetaOf(entry.source).url, entry]));
	registerHooks({
		resolve(specifier, context, next) {
			const found = next(specifier, context);
			const entry = byUrl.get(found.url.replace(/\?.*/, ''));
			if (entry === undefined) return found;
			if (hash('sha256', read(entry.source)) !== entry.sha256) {
				throw new Error(
					`${entry.source} has changed since the build. Run \`flotilla build\` again.`,
				);
			}
			return { url: importMetaOf(entry.chunk).url, format: 'module' };
		},
	});
}

export function importEntry(url: string): Promise<unknown> {
	return import(url);
}

export function explainLoadFailure(error: unknown): string {
	if (!(error instanceof Error)) return `${inspect(error, { depth: -1 })} was thrown.`;
	if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') return `${error.stack}`;
	return `${error.message}. A build has only the app and the configuration that \`flotilla build\` got.`;
}

export function placesOf(): readonly string[] {
	return [];
}
