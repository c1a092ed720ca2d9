import { readFileSync } from 'node:fs';
import {
	type LoadFnOutput,
	type LoadHookSync,
	type ResolveHookSync,
	registerHooks,
} from 'node:module';
import { compile } from './compile.ts';
import { rememberLoaded } from './engine-syntax.ts';
import { decodeSource } from './files.ts';
import { jsonModuleSource, jsonModuleUrl } from './json-module.ts';
import { isImported, resolveImport } from './resolve.ts';
import { isInstalled, isSource, isTypeScript } from './sources.ts';
import { stripTypes } from './translate.ts';

let isActive = false;

/**
 * Lets this thread import ordinary TypeScript from now on. Node still loads every module that it can load by itself.
 * Calling it again does nothing.
 */
export function installLoader(): void {
	if (!isActive) registerHooks({ resolve, load });
	isActive = true;
}

/**
 * Returns the JavaScript for a TypeScript module whose text is not that on disk.
 *
 * @throws {SyntaxError}
 */
export function toJavaScript(url: string, source: string): string {
	return isSource(url) ? compile(url, source, true).code : stripTypes(source);
}

const resolve: ResolveHookSync = (specifier, context, next) => {
	const found = resolveImport(specifier, context, next);
	const lacksAttribute =
		found.url.endsWith('.json') &&
		context.importAttributes?.type === undefined &&
		!context.conditions.includes('require') &&
		isImported(specifier, context.parentURL ?? '');
	return lacksAttribute ? { url: jsonModuleUrl(found.url), format: 'module' } : found;
};

const load: LoadHookSync = (url, context, next) => {
	const json = jsonModuleSource(url);
	if (json !== undefined) return { format: 'module', source: json, shortCircuit: true };
	if (!isSource(url)) return next(url, context);
	if (!isTypeScript(url)) {
		const loaded = next(url, context);
		const isText = /^(?:module|commonjs|json)$/.test(loaded.format ?? '');
		const code = isText ? textOf(loaded, url) : '';
		if (loaded.format === 'module') rememberLoaded({ url, code });
		return loaded;
	}
	// The extension or package.json says so. `next` overwrites the context.
	const mustBeModule = context.format === 'module-typescript';
	// With a format, Node neither guesses one nor warns of a package.json without `type`.
	const loaded = next(url, { ...context, format: 'module-typescript' });
	// Another loader, such as tsx, has compiled it.
	if (loaded.format !== 'module-typescript') return loaded;
	const { code, isCommonJs, isOnlyStripped } = compile(url, textOf(loaded, url), mustBeModule);
	const format = isCommonJs ? 'commonjs' : 'module';
	// Node strips no types in node_modules.
	const isLeftToNode = isOnlyStripped && !isInstalled(url);
	return isLeftToNode ? { ...loaded, format: `${format}-typescript` } : { format, source: code };
};

function textOf({ source }: LoadFnOutput, url: string): string {
	if (typeof source !== 'string') return decodeSource(source as Uint8Array, url);
	// For `require`, Node has decoded the file itself.
	if (source.includes('\uFFFD')) decodeSource(readFileSync(new URL(url)), url);
	return source;
}
