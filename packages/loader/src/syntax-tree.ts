import { createRequire } from 'node:module';
import type { AnyNode, Parser } from 'acorn';

/** Returns all nodes of a tree, each before its children. */
export function nodesOf(tree: AnyNode | undefined): readonly AnyNode[] {
	const nodes: AnyNode[] = tree === undefined ? [] : [tree];
	for (const node of nodes) {
		for (const child of Object.values(node).flat()) {
			if (typeof child?.type === 'string') nodes.push(child);
		}
	}
	return nodes;
}

/** Parses JavaScript; `undefined` if it is invalid. */
export function parsed(code: string): ReturnType<typeof Parser.parse> | undefined {
	// On demand, because translations are cached.
	const { parse }: typeof import('acorn') = createRequire(import.meta.url)('acorn');
	for (const sourceType of ['module', 'commonjs'] as const) {
		try {
			return parse(code, { ecmaVersion: 'latest', sourceType });
		} catch {
			// Node rejects what is neither, such as a decorator, and the error then gets its explanation.
		}
	}
	return undefined;
}
