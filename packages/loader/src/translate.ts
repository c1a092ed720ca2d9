import { createRequire, stripTypeScriptTypes } from 'node:module';
import { cached } from './cache.ts';
import { withAssignedFields, withImportedEnumValues } from './corrections.ts';
import { type JsxOptions, jsxOptionsOf, withFactories, withoutJsx } from './jsx.ts';
import { withMergedDeclarations } from './merged-declarations.ts';
import { type Outline, outlineOf } from './outline.ts';
import { placed } from './placed-error.ts';
import { compilerOptionsOf } from './tsconfig.ts';

/** The JavaScript of one TypeScript file, regardless of other modules. */
export interface Translation {
	readonly code: string;
	/** A source map as JSON. Absent if the types were only replaced by spaces, as Node does. */
	readonly map?: string;
	readonly outline: Outline;
}

interface TransformOptions {
	readonly verbatimModuleSyntax: boolean;
	readonly nativeClassProperties: boolean;
	/** Present for a `.tsx` module. */
	readonly jsx: JsxOptions | undefined;
}

/** An error of amaro. */
interface Diagnostic {
	readonly message: string;
	readonly startLine?: number;
}

/** Part of the key of cached translations. Raise it when they change, also by a new version of amaro or sucrase. */
const VERSION = 9;

/**
 * Strips the types of a module, or transforms it if that is not enough.
 *
 * @param url Without a query.
 * @throws {SyntaxError} With its place: see `placed`.
 */
export function translate(url: string, source: string): Translation {
	const compilerOptions = compilerOptionsOf(url);
	const { verbatimModuleSyntax, useDefineForClassFields, target } = compilerOptions;
	const options: TransformOptions = {
		verbatimModuleSyntax: verbatimModuleSyntax === true,
		nativeClassProperties: useDefineForClassFields ?? !/^es(?:.|201.|202[01])$/i.test(target ?? ''),
		jsx: jsxOptionsOf(url, source, compilerOptions),
	};
	const input = JSON.stringify([VERSION, options, source]);
	return cached(url, { input, compute: () => translated(url, source, options) });
}

/** Prefers the stripped code, which needs no source map. */
function translated(url: string, source: string, options: TransformOptions): Translation {
	const plain = stripped(url, source, options);
	if (plain === undefined) return transformed(url, source, options);
	const mayLoseLinks = !options.verbatimModuleSyntax && plain.outline.mayLinkTypes;
	if (!mayLoseLinks && !mayAssignFields(plain.code, options)) return plain;
	const full = transformed(url, source, options);
	return full.hasAssignedFields || full.outline.linkCount !== plain.outline.linkCount
		? full
		: plain;
}

function mayAssignFields(code: string, { nativeClassProperties }: TransformOptions): boolean {
	return !nativeClassProperties && /\bclass\b/.test(code);
}

function stripped(url: string, source: string, options: TransformOptions): Translation | undefined {
	let code: string;
	try {
		// Node's own function knows no JSX.
		code = options.jsx
			? byAmaro(url, source, { ...options, mode: 'strip-only' }).code
			: stripTypes(source);
	} catch {
		// The transform accepts more, and names the line of an error.
		return undefined;
	}
	return { code, outline: outlineOf(code, source) };
}

/** Strips types without the experimental warning: Node itself does so for every TypeScript file. */
export function stripTypes(source: string): string {
	const { emitWarning } = process;
	process.emitWarning = () => {};
	try {
		return stripTypeScriptTypes(source, { mode: 'strip' });
	} finally {
		process.emitWarning = emitWarning;
	}
}

function transformed(
	url: string,
	source: string,
	options: TransformOptions,
): Translation & { readonly hasAssignedFields: boolean } {
	const { code: raw, map = '' } = transformMerged(url, source, options);
	const withEnums = /\benum\b/.test(source) ? withImportedEnumValues(raw) : raw;
	const code = mayAssignFields(withEnums, options) ? withAssignedFields(withEnums) : withEnums;
	return { code, map, outline: outlineOf(code, source), hasAssignedFields: code !== withEnums };
}

function transformMerged(url: string, source: string, options: TransformOptions) {
	const transform = (text: string) =>
		byAmaro(url, withFactories(text, options.jsx), { ...options, mode: 'transform' });
	const plain = transform(source);
	try {
		const merged = withMergedDeclarations(source, (block) => transform(block).code);
		return merged === source ? plain : transform(merged);
	} catch {
		// The source is valid, so the search for blocks has misread it. Few blocks use the names of another.
		return plain;
	}
}

function byAmaro(
	url: string,
	source: string,
	{ mode, jsx, ...transform }: TransformOptions & { readonly mode: 'strip-only' | 'transform' },
): { readonly code: string; readonly map?: string } {
	// Node's own parser as a package: Node 26 no longer offers its transform. It takes 60 ms to load.
	const amaro: typeof import('amaro') = createRequire(import.meta.url)('amaro');
	// It parses JSX, but leaves it in the code.
	const options = {
		mode,
		filename: url,
		sourceMap: true,
		transform,
		...(jsx && { parser: { tsx: true } }),
	};
	try {
		const output = amaro.transformSync(source, options);
		return jsx ? { ...output, code: withoutJsx(url, output.code, jsx) } : output;
	} catch (error) {
		const { message, startLine } = error as Diagnostic;
		throw startLine === undefined ? error : placed(new SyntaxError(message), url, startLine);
	}
}
