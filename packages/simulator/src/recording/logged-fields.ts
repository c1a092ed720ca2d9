import type { AnyNode, Identifier, Node, VariableDeclarator } from 'acorn';
import { memoized } from '../kernel/collections.ts';
import { type HandlerSyntax, syntaxOf } from './handler-syntax.ts';
import { fieldKeyOf } from './used-columns.ts';

/** A place in the code that reads a field. */
interface Access {
	readonly field: string;
	/** Where its value is used: there, or wherever the variable of a pattern is. */
	readonly uses: readonly Node[];
}

const LOG_METHOD = /\b(?:log|logger|console)\.(?:trace|debug|info|log|warn|error)\b/;

/**
 * Returns the fields that the code of a handler reads only for its log, each with the number of those places. It does not
 * see the functions that the handler calls.
 */
export const loggedFieldsOf: (handler: object) => ReadonlyMap<string, number> = memoized(
	(handler) => {
		const syntax = LOG_METHOD.test(String(handler)) ? syntaxOf(handler) : undefined;
		return syntax === undefined ? new Map() : loggedFieldsIn(syntax);
	},
);

function loggedFieldsIn(syntax: HandlerSyntax): ReadonlyMap<string, number> {
	const { nodes, textOf } = syntax;
	const logs = nodes.filter(
		(node) => node.type === 'CallExpression' && LOG_METHOD.test(textOf(node.callee)),
	);
	const isLogged = (use: Node): boolean =>
		logs.some(({ start, end }) => start < use.start && use.end < end);
	const accesses = Map.groupBy(
		nodes.flatMap((node) => accessesOf(node, syntax)),
		({ field }) => fieldKeyOf(field),
	);
	const logged = [...accesses].filter(([, all]) => all.every(({ uses }) => uses.every(isLogged)));
	return new Map(logged.map(([field, all]) => [field, all.length]));
}

function accessesOf(node: AnyNode, syntax: HandlerSyntax): readonly Access[] {
	if (node.type === 'VariableDeclarator') return accessesOfPattern(node, syntax);
	if (node.type !== 'MemberExpression' || node.computed) return [];
	return [{ field: (node.property as Identifier).name, uses: [node] }];
}

/** As in `const { count } = row`. */
function accessesOfPattern(node: VariableDeclarator, { declaredBy }: HandlerSyntax): Access[] {
	if (node.id.type !== 'ObjectPattern') return [];
	return node.id.properties.flatMap((property) => {
		if (property.type !== 'Property' || property.computed) return [];
		const { key, value } = property;
		const variable = declaredBy(node).find(({ identifiers }) =>
			identifiers.includes(value as never),
		);
		if (key.type !== 'Identifier' || variable === undefined) return [];
		const uses = variable.references.filter(({ init }) => !init);
		return { field: key.name, uses: uses.map(({ identifier }) => identifier as Identifier) };
	});
}
