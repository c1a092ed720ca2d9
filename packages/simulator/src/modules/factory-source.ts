import { isTypeScript } from '@flotilla/loader';
import type {
	AnyNode,
	ExportAllDeclaration,
	ExportDefaultDeclaration,
	ExportNamedDeclaration,
	Identifier,
	ImportDeclaration,
	Literal,
} from 'acorn';
import { ancestor } from 'acorn-walk';
import type { Variable } from 'eslint-scope';
import { type ParsedModule, parseModule } from './parse-module.ts';

export type Namespace = Readonly<Record<string, unknown>>;

/** Evaluates the body of a module once more. It passes its exports to `define`, and each `export *` to `forward`. */
export type Factory = (
	imported: (specifier: string) => Namespace,
	define: (exports: Namespace) => void,
	forward: (namespace: Namespace) => void,
) => void;

/**
 * How a process gets an imported module: as its `own` copy, or shared. The exports of a `constant` one are never
 * assigned again; those of a `live` one may be.
 */
export type ImportKind = 'own' | 'constant' | 'live';

export interface FactorySource {
	/** A module whose default export is a `Factory`. */
	readonly source: string;
	/** The specifiers of the imports that are not shared, in the order of evaluation. */
	readonly dependencies: readonly string[];
}

/**
 * Wraps the body of a module in a function. Imports of shared modules stay real imports. Stacks keep their lines.
 * Their columns move only in the first line, and behind a default export in its last line.
 *
 * The source must be JavaScript that Node has linked without an error.
 *
 * @returns `undefined` if a function would behave differently from the module.
 */
export function factorySource(
	{ url, source }: { readonly url: string; readonly source: string },
	kindOf: (specifier: string) => ImportKind,
): FactorySource | undefined {
	const module = source.includes(DEFINE) ? undefined : parseModule(source);
	if (module === undefined || needsLoader(module)) return undefined;
	return new Conversion(source, module, kindOf).run(url);
}

/** The prefix of all generated names. It is short, because its call must fit in the place of `export default`. */
const DEFINE = '$µ';
const IMPORTED = `${DEFINE}imported`;
const FORWARD = `${DEFINE}forward`;

/** Whether the module awaits at its top level, may load further modules, or may keep state in `import.meta`. */
function needsLoader({ tree }: ParsedModule): boolean {
	let found = false;
	const awaits = (ancestors: readonly AnyNode[]): void => {
		found ||= !ancestors.some(({ type }) => type.includes('Function'));
	};
	ancestor(tree, {
		AwaitExpression: (_node, _state, ancestors) => awaits(ancestors),
		ForOfStatement: (node, _state, ancestors) => node.await && awaits(ancestors),
		VariableDeclaration: (node, _state, ancestors) =>
			node.kind === 'await using' && awaits(ancestors),
		ImportExpression: () => {
			found = true;
		},
		Identifier: ({ name }) => {
			found ||= name === 'eval' || name === 'Function';
		},
		MetaProperty: ({ meta }, _state, ancestors) => {
			found ||= meta.name === 'import' && !readsLocation(ancestors.at(-2), ancestors.at(-3));
		},
	});
	return found;
}

/** Whether a member of `import.meta` only locates files. The URL itself names the factory, which all processes share. */
function readsLocation(member: AnyNode | undefined, use: AnyNode | undefined): boolean {
	if (member?.type !== 'MemberExpression' || member.computed || use === undefined) return false;
	if (use.type === 'AssignmentExpression' && use.left === member) return false;
	const { name } = member.property as Identifier;
	if (name !== 'url') return /^(?:dirname|filename|main)$/.test(name);
	if (!('callee' in use)) return false;
	const callee = use.callee.type === 'MemberExpression' ? use.callee.property : use.callee;
	return callee.type === 'Identifier' && /^(?:URL|fileURLToPath|createRequire)$/.test(callee.name);
}

class Conversion {
	readonly #source: string;
	readonly #module: ParsedModule;
	readonly #variables: ReadonlyMap<string, Variable>;
	readonly #kindOf: (specifier: string) => ImportKind;
	readonly #dependencies = new Set<string>();
	/** The statements before the body, those after it, and the real imports outside of the function. */
	readonly #prologue: string[] = [];
	readonly #epilogue: string[] = [];
	readonly #imports: string[] = [];
	#body = '';
	/** The length of the source that `#body` covers. */
	#copied = 0;
	/** Whether an export may be assigned again. Importers would keep its first value. */
	#hasLiveExport = false;

	constructor(source: string, module: ParsedModule, kindOf: (specifier: string) => ImportKind) {
		this.#source = source.replace(/^#!/, '//');
		this.#module = module;
		this.#variables = module.scopes.find(({ type }) => type === 'module')?.set ?? new Map();
		this.#kindOf = kindOf;
	}

	run(url: string): FactorySource | undefined {
		for (const node of this.#module.tree.body) {
			if (node.type === 'ImportDeclaration') this.#import(node);
			if (node.type === 'ExportNamedDeclaration') this.#exportNamed(node);
			if (node.type === 'ExportDefaultDeclaration') this.#exportDefault(node);
			if (node.type === 'ExportAllDeclaration') this.#exportAll(node);
		}
		if (this.#hasLiveExport) return undefined;
		// The comma operator keeps the function anonymous, like the top level of a module in a stack.
		const head = `export default (0, (${IMPORTED}, ${DEFINE}, ${FORWARD}) => {${this.#prologue.join('')}`;
		const body = this.#body + this.#source.slice(this.#copied);
		// Stacks apply only the source maps of TypeScript.
		const start = isTypeScript(url) ? withHead(head, body) : head + body;
		const source = [start, ';', ...this.#epilogue, '});', ...this.#imports].join('\n');
		return { source, dependencies: [...this.#dependencies] };
	}

	#import(node: ImportDeclaration): void {
		this.#replace(node.start, node.end);
		if (this.#kindOf(nameOf(node.source)) !== 'own') {
			this.#imports.push(`${this.#source.slice(node.start, node.end)};`);
			return;
		}
		const namespace = this.#namespace(node.source, node.end);
		for (const specifier of node.specifiers) {
			const name = specifier.type === 'ImportSpecifier' ? nameOf(specifier.imported) : 'default';
			const isWhole = specifier.type === 'ImportNamespaceSpecifier';
			const value = isWhole ? namespace : namespace + key(name);
			this.#prologue.push(`const ${specifier.local.name} = ${value};`);
		}
	}

	#exportNamed({ declaration, source, specifiers, start, end }: ExportNamedDeclaration): void {
		this.#replace(start, declaration?.start ?? end);
		if (declaration) {
			const declared = this.#module
				.declaredBy(declaration)
				.filter(({ scope }) => scope.type === 'module');
			for (const { name } of declared) this.#exportVariable(name, name);
		} else if (source) {
			const namespace = this.#namespace(source, end);
			for (const { exported, local } of specifiers)
				this.#export(nameOf(exported), namespace + key(nameOf(local)));
		} else {
			for (const { exported, local } of specifiers)
				this.#exportVariable(nameOf(exported), nameOf(local));
		}
	}

	#exportDefault({ declaration, start, end }: ExportDefaultDeclaration): void {
		if (declaration.type.endsWith('Declaration') && 'id' in declaration && declaration.id) {
			this.#replace(start, declaration.start);
			this.#exportVariable('default', declaration.id.name);
			return;
		}
		// The node of an expression lacks its parentheses, so only the keywords show where it begins.
		const [keywords = ''] = EXPORT_DEFAULT.exec(this.#source.slice(start, declaration.start)) ?? [];
		this.#replace(start, start + keywords.length, `;${DEFINE}({default:`);
		this.#replace(this.#source[end - 1] === ';' ? end - 1 : end, end, '});');
	}

	#exportAll({ source, exported, start, end }: ExportAllDeclaration): void {
		this.#replace(start, end);
		const namespace = this.#namespace(source, end);
		if (exported) this.#export(nameOf(exported), namespace);
		else this.#epilogue.push(`${FORWARD}(${namespace});`);
	}

	#exportVariable(name: string, local: string): void {
		const { references, defs } = this.#variables.get(local) as Variable;
		const [definition] = defs;
		// An assignment at the top level, such as that of an enum, is over before an importer runs.
		this.#hasLiveExport ||=
			definition?.type === 'ImportBinding'
				? this.#kindOf(String(definition.parent.source.value)) === 'live'
				: references.some((one) => one.isWrite() && one.from.variableScope.type !== 'module');
		this.#export(name, local);
	}

	#export(name: string, value: string): void {
		this.#epilogue.push(`${DEFINE}({${key(name)}: ${value}});`);
	}

	/** Returns an expression for a module whose exports are copied. @param end The end of its import attributes. */
	#namespace(from: Literal, end: number): string {
		const specifier = nameOf(from);
		const kind = this.#kindOf(specifier);
		if (kind === 'own') {
			this.#dependencies.add(specifier);
			return `${IMPORTED}(${JSON.stringify(specifier)})`;
		}
		this.#hasLiveExport ||= kind === 'live';
		const name = `${DEFINE}${this.#imports.length}`;
		this.#imports.push(`import * as ${name} from ${this.#source.slice(from.start, end)};`);
		return name;
	}

	/** Blanks a range, and writes `text` at its start. The semicolon ends a statement before it that has none. */
	#replace(start: number, end: number, text = ';'): void {
		const blank = this.#source.slice(start, end).replaceAll(/./g, ' ');
		const filled = blank.replace(/^ */, (spaces) => text.padEnd(spaces.length));
		this.#body += this.#source.slice(this.#copied, start) + filled;
		this.#copied = end;
	}
}

/** The source map that ends a transformed module. */
const INLINE_MAP = /(\n\/\/# sourceMappingURL=data:application\/json;base64,)(\S+)\s*$/;

/** Puts code before a body. A source map finds lines by columns, so there the code gets a new line in both. */
function withHead(head: string, body: string): string {
	const found = INLINE_MAP.exec(body);
	if (found === null) return head + body;
	const [, comment, encoded = ''] = found;
	const map = Buffer.from(encoded, 'base64').toString();
	const shifted = Buffer.from(map.replace(/"mappings":\s*"/, '$&;')).toString('base64');
	return `${head}\n${body.slice(0, found.index)}${comment}${shifted}`;
}

const EXPORT_DEFAULT = /^export(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)+default/;

function nameOf(node: Identifier | Literal): string {
	return node.type === 'Identifier' ? node.name : String(node.value);
}

function key(name: string): string {
	return `[${JSON.stringify(name)}]`;
}
