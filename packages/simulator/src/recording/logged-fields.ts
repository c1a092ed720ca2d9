import { nodesOf } from '@flotilla/loader';
import type { Identifier, Node, Statement, VariableDeclarator } from 'acorn';
import { memoized } from '../kernel/collections.ts';
import { type HandlerSyntax, syntaxOf } from './handler-syntax.ts';
import { fieldKeyOf } from './used-columns.ts';

const LOG = String.raw`\b(?:log|logger|console)\.(?:trace|debug|info|log|warn|error)`;
const LOG_CALL = new RegExp(String.raw`^[\w.]*${LOG}\(`);
const MESSAGE = new RegExp(String.raw`(?:${LOG}|\bnew Error)\((?:[^()]|\([^()]*\))*\)`, 'g');
const READ_CALL = /\bread\(/g;
/** Its function can decide nothing. */
const PLAIN_READ =
	/^await (?:\w+\.)?read\(\s*\(?\w+\s*\)?\s*=>\s*(?:\w+\.(?:first|all)\(|db\()(?!.*(?:\.then|OrThrow)\b)/s;
const BEGINS_WRITE = /\b(?:tx|saga|atomic)\(|\bcall\./;

/**
 * Counts, for each field, the reads of the result of a handler's only `read` that merely serve its log. It counts only those
 * that certainly happen before the handler writes. So any further read of the field, as by a helper, is a use.
 */
export const loggedFieldsOf: (handler: object) => ReadonlyMap<string, number> = memoized(
	(handler) => {
		const syntax = syntaxWithOneRead(handler);
		const fields = Map.groupBy(syntax === undefined ? [] : loggedFieldsIn(syntax), fieldKeyOf);
		return new Map([...fields].map(([field, { length }]) => [field, length]));
	},
);

/** Whether a handler uses the result of its only `read`, a plain query, for nothing but its log: not even whether it has a row. */
export const onlyLogsResult: (handler: object) => boolean = memoized((handler) => {
	const syntax = syntaxWithOneRead(handler);
	const result = syntax && resultOf(syntax);
	if (!result?.init || !syntax || !PLAIN_READ.test(syntax.textOf(result.init))) return false;
	const uses = syntax.declaredBy(result).flatMap(({ references }) => references);
	const later = uses.filter(({ init }) => !init);
	return (
		later.length > 0 && later.every(({ identifier }) => isLogged(identifier as Identifier, syntax))
	);
});

/** Removes the calls of a log and the messages of plain errors from a piece of code. Its lines stay. */
export function withoutMessages(code: string): string {
	return code.replaceAll(MESSAGE, (message) => message.replaceAll(/.+/g, ''));
}

function syntaxWithOneRead(handler: object): HandlerSyntax | undefined {
	return String(handler).match(READ_CALL)?.length === 1 ? syntaxOf(handler) : undefined;
}

function resultOf(syntax: HandlerSyntax): VariableDeclarator | undefined {
	return statementsBeforeWrite(syntax)
		.flatMap((one) => (one.type === 'VariableDeclaration' ? one.declarations : []))
		.find(({ init }) => init && syntax.textOf(init).match(READ_CALL));
}

function isLogged(use: Node, { nodes, textOf }: HandlerSyntax): boolean {
	return nodes.some(
		(node) =>
			node.type === 'CallExpression' &&
			node.start < use.start &&
			use.end < node.end &&
			LOG_CALL.test(textOf(node)),
	);
}

function loggedFieldsIn(syntax: HandlerSyntax): readonly string[] {
	const { textOf } = syntax;
	const result = resultOf(syntax);
	if (result === undefined) return [];
	if (result.id.type !== 'Identifier') return loggedInPattern(result, syntax);
	const { name } = result.id;
	return statementsBeforeWrite(syntax)
		.filter((one) => LOG_CALL.test(textOf(one)))
		.flatMap(nodesOf)
		.flatMap((node) =>
			node.type === 'MemberExpression' && !node.computed && textOf(node.object) === name
				? (node.property as Identifier).name
				: [],
		);
}

/** Those of the handler's own block, from its `read` on. */
function statementsBeforeWrite({ nodes, textOf }: HandlerSyntax): readonly Statement[] {
	const handler = nodes.find(
		(node) => node.type === 'ArrowFunctionExpression' || node.type === 'FunctionExpression',
	);
	if (handler?.body.type !== 'BlockStatement') return [];
	const { body } = handler.body;
	const start = body.findIndex((one) => textOf(one).match(READ_CALL));
	const end = body.findIndex((one, index) => index >= start && BEGINS_WRITE.test(textOf(one)));
	return start < 0 || end < 0 ? [] : body.slice(start, end);
}

/** As in `const { count } = await read(…)`, where a variable may be logged anywhere. */
function loggedInPattern(result: VariableDeclarator, syntax: HandlerSyntax): readonly string[] {
	if (result.id.type !== 'ObjectPattern') return [];
	return result.id.properties.flatMap((property) => {
		if (property.type !== 'Property' || property.computed) return [];
		const { key, value } = property;
		const uses = syntax
			.declaredBy(result)
			.find(({ identifiers }) => identifiers.includes(value as never))
			?.references.filter(({ init }) => !init);
		const isOnlyLogged = uses?.every(({ identifier }) =>
			isLogged(identifier as Identifier, syntax),
		);
		return key.type === 'Identifier' && isOnlyLogged ? key.name : [];
	});
}
