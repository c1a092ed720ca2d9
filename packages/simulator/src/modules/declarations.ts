import type { AnyNode } from 'acorn';
import { findNodeAfter } from 'acorn-walk';
import type { Reference, Variable } from 'eslint-scope';
import { type ParsedModule, parseModule } from './parse-module.ts';

/** The globals that depend on neither the process nor the time. */
const PURE_GLOBALS: ReadonlySet<string> = new Set(
	`undefined NaN Infinity Array BigInt Boolean Error JSON Map Number Object RangeError Set String
	TypeError`.split(/\s+/),
);

/** Properties that change their argument, hide state in a function, or depend on the process. */
const IMPURE_PROPERTY =
	/^(?:assign|definePropert(?:y|ies)|setPrototypeOf|bind|constructor|prototype|stack|toLocale.*|localeCompare)$/;

/** The methods of zod whose argument becomes part of every value that the schema returns. */
const FALLBACK = /^(?:_?default|prefault|catch)$/;

/** A module that evaluates alike in every process. */
export interface Declarations {
	/** The specifiers that it imports. */
	readonly imports: readonly string[];
	/** Whether one of its functions reaches something that can change, other than the values of its imports and exports. */
	readonly hasClosures: boolean;
}

/**
 * Checks that a module only declares things. Whatever the check does not understand counts as state.
 *
 * @param source JavaScript.
 * @returns `undefined` if it may have state.
 */
export function declarationsOf(source: string): Declarations | undefined {
	const module = parseModule(source);
	if (!module?.tree.body.every(isDeclaration)) return undefined;
	const { tree, scopes } = module;
	const references = scopes.flatMap((scope) => scope.references);
	const exported = exportedNames(tree);
	const constants = new Set<unknown>(
		references.filter((one) => isConstant(one, exported)).map(({ identifier }) => identifier),
	);
	const mayChange = ({ identifier }: Reference): boolean => !constants.has(identifier);
	if (references.some((one) => one.resolved === null && mayChange(one))) return undefined;
	if (findNodeAfter(tree, 0, (_, node) => isImpure(node as AnyNode, constants))) return undefined;
	return {
		imports: tree.body.flatMap((node) =>
			'source' in node && node.source ? [String(node.source.value)] : [],
		),
		hasClosures: scopes.some(({ type, through }) => type === 'function' && through.some(mayChange)),
	};
}

function isDeclaration(node: AnyNode): boolean {
	switch (node.type) {
		case 'ExportNamedDeclaration':
			return !node.declaration || isDeclaration(node.declaration);
		case 'VariableDeclaration':
			return node.kind === 'const';
		case 'ImportDeclaration':
		case 'ExportAllDeclaration':
		case 'ExportDefaultDeclaration':
		case 'FunctionDeclaration':
		case 'EmptyStatement':
			return true;
		default:
			return false;
	}
}

/** The names of `export const`. */
function exportedNames({ body }: ParsedModule['tree']): ReadonlySet<string> {
	const declarators = body.flatMap((node) =>
		node.type === 'ExportNamedDeclaration' && node.declaration?.type === 'VariableDeclaration'
			? node.declaration.declarations
			: [],
	);
	return new Set(declarators.flatMap(({ id }) => (id.type === 'Identifier' ? [id.name] : [])));
}

/** Whether a name stands for a value that cannot change. The locals of an enclosing function can. */
function isConstant(reference: Reference, exported: ReadonlySet<string>): boolean {
	const { identifier, resolved } = reference;
	if (resolved === null) return PURE_GLOBALS.has(identifier.name) && !reference.isWrite();
	if (resolved.scope.type !== 'module' || reference.isWrite()) return false;
	return exported.has(resolved.name) || isDeclaredConstant(resolved);
}

function isDeclaredConstant({ defs: [definition] }: Variable): boolean {
	if (definition?.type !== 'Variable') return true; // An import or a function.
	const { id, init } = definition.node;
	return id.type === 'Identifier' && isConstantValue(init as AnyNode);
}

function isConstantValue(node: AnyNode): boolean {
	if (node.type === 'Literal') return !/[gy]/.test(node.regex?.flags ?? '');
	return /^(?:(?:Arrow)?FunctionExpression|UnaryExpression|TemplateLiteral)$/.test(node.type);
}

function isImpure(node: AnyNode, constants: ReadonlySet<unknown>): boolean {
	switch (node.type) {
		case 'AwaitExpression':
		case 'ClassDeclaration':
		case 'ClassExpression':
		case 'ImportExpression':
		case 'MetaProperty':
		case 'ThisExpression':
		case 'YieldExpression':
			return true;
		case 'AssignmentExpression':
			return node.left.type !== 'Identifier';
		case 'UpdateExpression':
			return node.argument.type !== 'Identifier';
		case 'UnaryExpression':
			return node.operator === 'delete';
		case 'MemberExpression':
			return IMPURE_PROPERTY.test(propertyOf(node));
		case 'CallExpression': {
			const value = node.arguments.at(-1);
			if (value === undefined || !FALLBACK.test(propertyOf(node.callee))) return false;
			return !isConstantValue(value) && !constants.has(value);
		}
		default:
			return false;
	}
}

/** The name after the dot; empty if there is none. */
function propertyOf(node: AnyNode): string {
	return node.type === 'MemberExpression' && node.property.type === 'Identifier'
		? node.property.name
		: '';
}
