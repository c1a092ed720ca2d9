import type { AnyNode } from 'acorn';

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
