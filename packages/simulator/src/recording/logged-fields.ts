import { nodesOf } from '@flotilla/loader';
import type { Identifier, Node, Statement, VariableDeclarator } from 'acorn';
import { memoized } from '../kernel/collections.ts';
import { type HandlerSyntax, syntaxOf } from './handler-syntax.ts';
import { fieldKeyOf } from './used-columns.ts';

const LOG_CALL = /^[\w.]*\b(?:log|logger|console)\.(?:trace|debug|info|log|warn|error)\(/;
const READ_CALL = /\bread\(/g;
const BEGINS_WRITE = /\b(?:tx|saga|atomic)\(|\bcall\./;

/**
 * Counts, for each field, the reads of the result of a handler's only `read` that merely serve its log. It counts only those
 * that certainly happen before the handler writes. So any further read of the field, as by a helper, is a use.
 */
export const loggedFieldsOf: (handler: object) => ReadonlyMap<string, number> = memoized(
	(handler) => {
		const syntax = String(handler).match(READ_CALL)?.length === 1 ? syntaxOf(handler) : undefined;
		const fields = Map.groupBy(syntax === undefined ? [] : loggedFieldsIn(syntax), fieldKeyOf);
		return new Map([...fields].map(([field, { length }]) => [field, length]));
	},
);

function loggedFieldsIn(syntax: HandlerSyntax): readonly string[] {
	const { textOf } = syntax;
	const statements = statementsBeforeWrite(syntax);
	const result = statements
		.flatMap((one) => (one.type === 'VariableDeclaration' ? one.declarations : []))
		.find(({ init }) => init && textOf(init).match(READ_CALL));
	if (result === undefined) return [];
	if (result.id.type !== 'Identifier') return loggedInPattern(result, syntax);
	const { name } = result.id;
	return statements
		.filter((one) => LOG_CALL.test(textOf(one)))
		.flatMap(nodesOf)
		.flatMap((node) =>
			node.type === 'MemberExpression' && !node.computed && textOf(node.object) === name
				? (node.property as Identifier).name
				: [],
		);
}

/** Those of the handler's own block. */
function statementsBeforeWrite({ nodes, textOf }: HandlerSyntax): readonly Statement[] {
	const handler = nodes.find(
		(node) => node.type === 'ArrowFunctionExpression' || node.type === 'FunctionExpression',
	);
	if (handler?.body.type !== 'BlockStatement') return [];
	const { body } = handler.body;
	const end = body.findIndex((one) => BEGINS_WRITE.test(textOf(one)));
	return body.slice(0, Math.max(0, end));
}

/** As in `const { count } = await read(…)`, where a variable may be logged anywhere. */
function loggedInPattern(result: VariableDeclarator, syntax: HandlerSyntax): readonly string[] {
	if (result.id.type !== 'ObjectPattern') return [];
	const logs = syntax.nodes.filter(
		(node) => node.type === 'CallExpression' && LOG_CALL.test(syntax.textOf(node)),
	);
	const isLogged = (use: Node): boolean =>
		logs.some(({ start, end }) => start < use.start && use.end < end);
	return result.id.properties.flatMap((property) => {
		if (property.type !== 'Property' || property.computed) return [];
		const { key, value } = property;
		const uses = syntax
			.declaredBy(result)
			.find(({ identifiers }) => identifiers.includes(value as never))
			?.references.filter(({ init }) => !init);
		const isOnlyLogged = uses?.every(({ identifier }) => isLogged(identifier as Identifier));
		return key.type === 'Identifier' && isOnlyLogged ? key.name : [];
	});
}
