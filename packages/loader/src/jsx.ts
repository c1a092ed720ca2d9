import { createRequire } from 'node:module';
import { placed } from './placed-error.ts';
import type { CompilerOptions } from './tsconfig.ts';

/** How the JSX of a module becomes calls. */
export interface JsxOptions {
	readonly jsxRuntime: 'automatic' | 'classic';
	/** `false` for `react-jsxdev`. */
	readonly production: boolean;
	readonly jsxImportSource: string;
	readonly jsxPragma: string;
	readonly jsxFragmentPragma: string;
}

const LEADING_COMMENTS = /^(?:#!.*)?(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)*/;

/**
 * Returns the options for a `.tsx` module; `undefined` for another one. As for TypeScript, the comments at its top override
 * tsconfig.json. A project that leaves JSX to a bundler gets the automatic runtime, as it does there.
 */
export function jsxOptionsOf(
	url: string,
	source: string,
	{ jsx = '', jsxImportSource, jsxFactory, jsxFragmentFactory, reactNamespace }: CompilerOptions,
): JsxOptions | undefined {
	if (!url.endsWith('.tsx')) return undefined;
	const [comments = ''] = LEADING_COMMENTS.exec(source) ?? [];
	const pragma = (name: string): string | undefined =>
		new RegExp(`@${name}\\s+([^\\s*]+)`, 'i').exec(comments)?.[1];
	const importSource = pragma('jsxImportSource');
	const isClassic =
		jsx.toLowerCase() === 'react' && (importSource ?? jsxImportSource) === undefined;
	const runtime = pragma('jsxRuntime') ?? (isClassic ? 'classic' : 'automatic');
	return {
		jsxRuntime: runtime === 'classic' ? 'classic' : 'automatic',
		production: runtime === 'classic' || jsx.toLowerCase() !== 'react-jsxdev',
		jsxImportSource: importSource ?? jsxImportSource ?? 'react',
		jsxPragma: pragma('jsx') ?? jsxFactory ?? `${reactNamespace ?? 'React'}.createElement`,
		jsxFragmentPragma:
			pragma('jsxFrag') ?? jsxFragmentFactory ?? `${reactNamespace ?? 'React'}.Fragment`,
	};
}

/** Mentions the factories in a last line, so that their imports are not taken for types and removed. */
export function withFactories(source: string, jsx: JsxOptions | undefined): string {
	if (jsx?.jsxRuntime !== 'classic' || !/<\/|\/>/.test(source)) return source;
	return `${source}\n;() => [${jsx.jsxPragma}, ${jsx.jsxFragmentPragma}];`;
}

/**
 * Turns the JSX in JavaScript into calls. No line moves.
 *
 * @throws {SyntaxError} With its place: see `placed`.
 */
export function withoutJsx(url: string, code: string, jsx: JsxOptions): string {
	// On demand, because most apps have no JSX.
	const { transform }: typeof import('sucrase') = createRequire(import.meta.url)('sucrase');
	// The name of the file is for React's warnings. A path would make a build depend on its directory.
	const filePath = url.slice(url.lastIndexOf('/') + 1);
	try {
		return transform(code, { ...jsx, filePath, transforms: ['jsx'], disableESTransforms: true })
			.code;
	} catch (error) {
		const { message, loc } = error as SyntaxError & { readonly loc?: { readonly line: number } };
		throw placed(new SyntaxError(message), url, loc?.line ?? 1);
	}
}
