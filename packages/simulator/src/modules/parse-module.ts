import { parse } from 'acorn';
import { analyze, type Scope } from 'eslint-scope';

export interface ParsedModule {
	readonly tree: ReturnType<typeof parse>;
	readonly scopes: readonly Scope[];
}

/** Parses JavaScript; `undefined` if its syntax is newer than the parser. */
export function parseModule(source: string): ParsedModule | undefined {
	try {
		const tree = parse(source, { ecmaVersion: 'latest', sourceType: 'module', ranges: true });
		const { scopes } = analyze(tree as never, { ecmaVersion: 2025, sourceType: 'module' });
		return { tree, scopes };
	} catch {
		return undefined;
	}
}
