import type { AnyNode, VariableDeclarator } from 'acorn';
import { memoized } from '../kernel/collections.ts';
import { syntaxOf } from './handler-syntax.ts';
import { fieldKeyOf } from './used-columns.ts';

/**
 * Returns the fields that a handler reads of the only result that it keeps, as in `const row = await …`. It is `undefined` if
 * there are other results, or if the handler does more with it than to read fields and to ask whether it exists. A query
 * library may copy all columns, so only the code shows this.
 */
export const resultFieldsOf: (handler: object) => ReadonlySet<string> | undefined = memoized(
	(handler) => {
		const syntax = syntaxOf(handler);
		const [result, other] = syntax?.nodes.filter(keepsResult) ?? [];
		if (syntax === undefined || result?.id.type !== 'Identifier' || other) return undefined;
		const uses = syntax.declaredBy(result).flatMap(({ references }) => references);
		const fields = new Set<string>();
		for (const { identifier } of uses.filter(({ init }) => !init)) {
			const parent = syntax.nodes.find((node) => Object.values(node).includes(identifier));
			if (parent?.type === 'MemberExpression' && !parent.computed)
				fields.add(fieldKeyOf(syntax.textOf(parent.property)));
			else if (!asksForExistence(parent)) return undefined;
		}
		return fields;
	},
);

function keepsResult(node: AnyNode): node is VariableDeclarator {
	return node.type === 'VariableDeclarator' && node.init?.type === 'AwaitExpression';
}

/** As in `if (row)`, `!row` or `row === undefined`. */
function asksForExistence(parent: AnyNode | undefined): boolean {
	return ['IfStatement', 'UnaryExpression', 'BinaryExpression'].includes(parent?.type ?? '');
}
