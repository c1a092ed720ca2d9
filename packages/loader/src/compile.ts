import { getSourceMapsSupport, setSourceMapsSupport } from 'node:module';
import { rememberLoaded } from './engine-syntax.ts';
import { isInstalled } from './sources.ts';
import { translate } from './translate.ts';
import { compilerOptionsOf } from './tsconfig.ts';
import { withoutTypeExports } from './type-exports.ts';

export interface Compiled {
	readonly code: string;
	/** The source map that `code` ends with, as JSON. */
	readonly map?: string;
	readonly isCommonJs: boolean;
	/** Whether Node would make the same code of the source. */
	readonly isOnlyStripped: boolean;
}

/** For projects that used to be compiled to CommonJS. */
const COMMONJS_VALUES: Readonly<Record<string, string>> = {
	__dirname: 'import.meta.dirname',
	__filename: 'import.meta.filename',
	require: "process.getBuiltinModule('node:module').createRequire(import.meta.url)",
};

/**
 * Makes the JavaScript that runs for a TypeScript module. Turns source maps on if it needs one.
 *
 * @param mustBeModule Whether it runs as an ES module even if it looks like CommonJS, as with only `import a = require('a')`.
 * @throws {SyntaxError}
 */
export function compile(urlWithQuery: string, source: string, mustBeModule = false): Compiled {
	const url = urlWithQuery.replace(/[?#].*/, '');
	const translation = translate(url, source);
	const { map, outline } = translation;
	const isCommonJs = outline.isCommonJs && !mustBeModule;
	let { code } = translation;
	if (!compilerOptionsOf(url).verbatimModuleSyntax) code = withoutTypeExports(url, translation);
	if (!isCommonJs) code = withCommonJsNames(code, outline.commonJsNames);
	if (!isCommonJs) rememberLoaded({ url, code, map });
	const isOnlyStripped = code === translation.code && !url.endsWith('.tsx');
	if (map === undefined) return { code, isCommonJs, isOnlyStripped };
	enableSourceMaps(url);
	const comment = `//# sourceMappingURL=data:application/json;base64,${Buffer.from(map).toString('base64')}`;
	return { code: `${code}\n${comment}`, map, isCommonJs, isOnlyStripped: false };
}

/** Declares the names in the first line, so that no line moves. */
function withCommonJsNames(code: string, names: readonly string[]): string {
	if (names.length === 0) return code;
	const declarations = names.map((name) => `const ${name} = ${COMMONJS_VALUES[name]};`);
	return declarations.join('') + code.replace(/^#!.*/, '');
}

/** Leaves out installed packages if it can, because Node reads the map of each module that it loads. */
function enableSourceMaps(url: string): void {
	const { enabled, nodeModules, generatedCode } = getSourceMapsSupport();
	if (enabled && (nodeModules || !isInstalled(url))) return;
	setSourceMapsSupport(true, { nodeModules: isInstalled(url), generatedCode });
}
