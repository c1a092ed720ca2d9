import { createRequire } from 'node:module';
import type { AnyNode, parse } from 'acorn';
import type { Scope, Variable } from 'eslint-scope';

const require = createRequire(import.meta.url);

export interface ParsedModule {
	readonly tree: ReturnType<typeof parse>;
	readonly scopes: readonly Scope[];
	/** Returns the variables of a declaration, including the parameters of a function. */
	declaredBy(node: AnyNode): readonly Variable[];
}

/** Parses JavaScript; `undefined` if its syntax is newer than the parser. */
export function parseModule(source: string): ParsedModule | undefined {
	// On demand, because the results for an unchanged app are cached.
	const acorn: typeof import('acorn') = require('acorn');
	const { analyze }: typeof import('eslint-scope') = require('eslint-scope');
	try {
		const tree = acorn.parse(source, { ecmaVersion: 'latest', sourceType: 'module', ranges: true });
		const manager = analyze(tree as never, { ecmaVersion: 2025, sourceType: 'module' });
		return {
			tree,
			scopes: manager.scopes,
			declaredBy: (node) => manager.getDeclaredVariables(node as never),
		};
	} catch {
		return undefined;
	}
}
