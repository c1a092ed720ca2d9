import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type ESTree, parseSync } from 'vite';

/** A top-level declaration of a `.d.ts` file. */
export interface Declaration {
	readonly path: string;
	readonly name: string;
	/** Its comment and the words of the compiler, without `export declare`; overloads together. */
	readonly text: string;
	readonly hasComment: boolean;
}

interface DeclarationFile {
	readonly declarations: ReadonlyMap<string, Declaration>;
	readonly exports: readonly string[];
	/** Names that come from another module, with their name there. */
	readonly origins: ReadonlyMap<string, { readonly name: string; readonly module: string }>;
}

/** Follows the entries of a package to the declarations of their exports. */
export class PackageDeclarations {
	readonly #files = new Map<string, DeclarationFile>();
	readonly #exported: ReadonlySet<Declaration>;

	/** @param entries The `.d.ts` files of all entries. */
	constructor(entries: readonly string[]) {
		this.#exported = new Set(entries.flatMap((entry) => this.exportedBy(entry)));
	}

	/** Returns the exports of an entry, by name. */
	exportedBy(entry: string): Declaration[] {
		const { exports } = this.#fileAt(entry);
		return [...exports].sort().flatMap((name) => this.#find(entry, name) ?? []);
	}

	/** Returns what the exports of an entry mention, directly or not, and no entry exports. */
	mentionedBy(entry: string): Declaration[] {
		const reached = new Set(this.exportedBy(entry));
		// Iterating over a set includes elements that are added during the iteration.
		for (const { path, text } of reached) {
			const code = text.replaceAll(/\/\*[\s\S]*?\*\//g, '');
			for (const name of new Set(code.match(/\b[A-Za-z_$][\w$]*\b/g))) {
				const found = this.#find(path, name);
				if (found !== undefined && !this.#exported.has(found)) reached.add(found);
			}
		}
		return [...reached]
			.filter((declaration) => !this.#exported.has(declaration))
			.sort((one, other) => (one.name < other.name ? -1 : 1));
	}

	/** Returns undefined for a name of another package, and for a word that is no name. */
	#find(path: string, name: string): Declaration | undefined {
		const { declarations, origins } = this.#fileAt(path);
		const origin = origins.get(name);
		if (declarations.has(name) || !origin?.module.startsWith('.')) return declarations.get(name);
		const target = join(dirname(path), origin.module.replace(/\.[jt]s$/, '.d.ts'));
		return this.#find(target, origin.name);
	}

	#fileAt(path: string): DeclarationFile {
		const file = this.#files.get(path) ?? readDeclarations(path, readFileSync(path, 'utf8'));
		this.#files.set(path, file);
		return file;
	}
}

export function readDeclarations(path: string, text: string): DeclarationFile {
	const { program: ast, module, comments } = parseSync(path, text);
	const declarations = new Map<string, Declaration>();
	for (const statement of ast.body) {
		const name = nameOf(statement);
		if (name === undefined) continue;
		const comment = comments.findLast(({ end }) => end <= statement.start);
		const hasComment =
			comment !== undefined && text.slice(comment.end, statement.start).trim() === '';
		const bare = text
			.slice(statement.start, statement.end)
			.replace(/^(?:export )?(?:declare )?/, '');
		const own = hasComment ? `${text.slice(comment.start, comment.end)}\n${bare}` : bare;
		const before = declarations.get(name);
		declarations.set(name, {
			path,
			name,
			text: before === undefined ? own : `${before.text}\n${own}`,
			hasComment: hasComment || before?.hasComment === true,
		});
	}
	const imported = module.staticImports.flatMap(({ moduleRequest, entries }) =>
		entries.map((entry) => ({ ...entry, moduleRequest, name: entry.localName.value })),
	);
	const exported = module.staticExports
		.flatMap(({ entries }) => entries)
		.map((entry) => ({ ...entry, name: entry.exportName.name ?? '' }));
	return {
		declarations,
		exports: exported.map(({ name }) => name),
		origins: new Map(
			[...imported, ...exported].flatMap(({ name, importName, moduleRequest }) =>
				moduleRequest ? [[name, { name: importName.name ?? '', module: moduleRequest.value }]] : [],
			),
		),
	};
}

function nameOf(statement: ESTree.Node): string | undefined {
	const inner = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
	const named = inner?.type === 'VariableDeclaration' ? inner.declarations[0] : inner;
	return named && 'id' in named && named.id?.type === 'Identifier' ? named.id.name : undefined;
}
