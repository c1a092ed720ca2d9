import { type ResolveFnOutput, type ResolveHookSync, registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { readText } from './files.ts';
import {
	aliasesOf,
	findDeclarations,
	findFile,
	isPath,
	matchOf,
	sourceOf,
	spellingsOf,
} from './find-file.ts';
import { entriesOfPackage, publishPackageJson } from './packages.ts';
import { lineAt, placed } from './placed-error.ts';
import { consultedPaths, isSource, isTypeScript } from './sources.ts';
import { compilerOptionsOf } from './tsconfig.ts';

const NOT_FOUND = ['ERR_MODULE_NOT_FOUND', 'ERR_UNSUPPORTED_DIR_IMPORT', 'MODULE_NOT_FOUND'];
/** Node rejects aliases such as `@domain` and `#domain` without looking for a package. */
const NO_PACKAGE = ['ERR_INVALID_MODULE_SPECIFIER', 'ERR_PACKAGE_IMPORT_NOT_DEFINED'];
const RESOLVED = /\.resolve\(\s*['"`]([^'"`\n]+)/g;
const IMPORTED = /\b(?:from|import|require)\s*(?:\(\s*)?['"`]([^'"`\n]+)/g;

/**
 * Resolves an import of the user as TypeScript does: by the aliases of tsconfig.json, then by Node's rules, then by
 * other spellings of the path that Node has missed. TypeScript counts before the JavaScript beside it.
 */
export const resolveImport: ResolveHookSync = (specifier, context, next) => {
	const found = resolveFile(specifier, context, next);
	if (!isSource(found.url) || isTypeScript(found.url)) return found;
	const [url, importer = ''] = [new URL(found.url), context.parentURL];
	const path = fileURLToPath(url);
	const source = sourceOf(path, isSource(importer) ? fileURLToPath(importer) : undefined);
	// With `import.meta.resolve` or `require.resolve`, a module may ask for the compiled script of a page.
	if (source === path || (isSource(importer) && isOnlyResolved(specifier, importer))) return found;
	const isRequired = context.conditions.includes('require');
	return next(isRequired ? source : pathToFileURL(source) + url.search, context);
};

function isOnlyResolved(specifier: string, importer: string): boolean {
	const resolved = readText(importer).matchAll(RESOLVED);
	return (
		resolved.some(([, one]) => one === specifier) && lineOfImport(specifier, importer) === undefined
	);
}

const resolveFile: ResolveHookSync = (specifier, context, next) => {
	const importer = context.parentURL ?? '';
	// A tsconfig.json is the importer of its bases, which must be found before its aliases are known.
	const isOfUser = isSource(importer) && !importer.endsWith('.json');
	// The platform imports the user's modules by URL.
	if (!isOfUser && !specifier.startsWith('file:')) return next(specifier, context);
	const take = (file: string, search = ''): ResolveFnOutput =>
		next(context.conditions.includes('require') ? file : pathToFileURL(file) + search, context);
	const aliases = isOfUser ? aliasesOf(specifier, importer) : [];
	const aliased = findFile(aliases);
	if (aliased !== undefined) return take(aliased);
	if (specifier.startsWith('#')) publishPackageJson(importer);
	try {
		return next(specifier, context);
	} catch (error) {
		const missed = missedBy(error, specifier, importer);
		const paths = missed === undefined ? [] : [fileURLToPath(missed)];
		const isOfPackage = missed === undefined && NOT_FOUND.includes(codeOf(error));
		const file = findFile(isOfPackage ? entriesOfPackage(specifier, importer) : paths);
		const meansDirectory = specifier.endsWith('/') && !isImported(specifier, importer);
		if (file !== undefined && !meansDirectory) return take(file, missed?.search);
		if (!isOfUser) throw error;
		for (const path of [...aliases, ...paths].flatMap(spellingsOf)) consultedPaths.publish(path);
		const reason = reasonOfMiss(specifier, importer, [...aliases, ...paths]);
		const failure = withReason(error as Error, specifier, reason);
		const line = lineOfImport(specifier, importer);
		throw line === undefined ? failure : placed(failure, importer, line);
	}
};

/** Returns the URL that an import of another module leads to; `undefined` if the import will fail, and say why. */
export function resolveFrom(specifier: string, importer: string): string | undefined {
	// Only a hook can name the importer: `import.meta.resolve` takes one only behind a flag.
	const request = `flotilla-import:${importer} ${specifier}`;
	const hooks = registerHooks({
		resolve: (one, context, next) =>
			one === request
				? resolveImport(specifier, { ...context, parentURL: importer }, next)
				: next(one, context),
	});
	try {
		return import.meta.resolve(request);
	} catch {
		return undefined;
	} finally {
		hooks.deregister();
	}
}

/** Says why none of the paths has a module, if the loader knows more than Node. */
function reasonOfMiss(
	specifier: string,
	importer: string,
	paths: readonly string[],
): string | undefined {
	const declarations = findDeclarations(paths);
	if (declarations !== undefined) return `${declarations} is a declaration file, which has no code`;
	if (isPath(specifier) || paths.length === 0) return undefined;
	// `*` also matches the name of each package.
	const { pattern = '*' } = matchOf(specifier, compilerOptionsOf(importer)) ?? {};
	if (pattern === '*') return undefined;
	return `it matches '${pattern}' in 'paths' of tsconfig.json, but there is no file ${paths.join(' or ')}`;
}

/** Keeps the code, by which apps recognise a missing optional module. */
function withReason(
	error: NodeJS.ErrnoException,
	specifier: string,
	reason: string | undefined,
): Error {
	const code = codeOf(error);
	if (reason === undefined || ![...NOT_FOUND, ...NO_PACKAGE].includes(code)) return error;
	return Object.assign(new Error(`Cannot find module '${specifier}': ${reason}`), { code });
}

function codeOf(error: unknown): string {
	return (error as NodeJS.ErrnoException).code ?? '';
}

/** Returns the URL that Node did not find. It may be in a package, or come from `imports` of package.json. */
function missedBy(error: unknown, specifier: string, importer: string): URL | undefined {
	const { url } = error as { readonly url?: string };
	if (!NOT_FOUND.includes(codeOf(error))) return undefined;
	if (isPath(specifier)) return new URL(specifier, importer || undefined);
	return url === undefined ? undefined : new URL(url);
}

/** Whether a module of the user imports a specifier. Hooks get the same arguments for `import.meta.resolve`. */
export function isImported(specifier: string, importer: string): boolean {
	if (!isSource(importer)) return false;
	// A computed specifier is in no statement, so it counts as imported if the module resolves nothing.
	return (
		lineOfImport(specifier, importer) !== undefined ||
		!readText(importer).includes('import.meta.resolve')
	);
}

function lineOfImport(specifier: string, importer: string): number | undefined {
	const text = readText(importer);
	const found = text.matchAll(IMPORTED).find(([, one]) => one === specifier);
	return found && lineAt(text, found.index);
}
