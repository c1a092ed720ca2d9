import { type ESTree, parseSync, Visitor } from 'rolldown/utils';

/** An expression in the code, and the path or specifier that it names; `undefined` if that is computed. */
export interface Reference extends ESTree.Span {
	readonly target: string | undefined;
}

/** The expressions of a module that a bundler cannot follow by itself. */
export interface Scan {
	/** `import.meta`, and in CommonJS `__dirname` and `__filename`, except in `urls`. */
	readonly locations: (ESTree.Span & { readonly property: string })[];
	/** `new URL('./a', import.meta.url)`. */
	readonly urls: (Reference & { readonly target: string })[];
	/** The modules of `new Worker()` and `fork()`. */
	readonly workers: Reference[];
	/** Modules that only the running process loads. */
	readonly loads: Reference[];
	/** Modules that it only locates, as by `require.resolve`. */
	readonly lookups: Reference[];
	/** Other arguments that begin with `..`, joined: `join(directory, '..', 'a')`. */
	readonly parentPaths: string[];
}

/** Spares most modules the parser. */
const SUSPECT =
	/import\.meta|__dirname|__filename|worker_threads|child_process|require\.resolve|\b(?:import|require)\s*\((?!['"][^'"]*['"]\))/;

export function scan(file: string, code: string): Scan | undefined {
	if (!SUSPECT.test(code)) return undefined;
	const lang = /\.[cm]?ts$/.test(file) ? 'ts' : 'js';
	const parsed = parseSync(file, code, { lang, sourceType: 'unambiguous' });
	const found: Scan = {
		locations: [],
		urls: [],
		workers: [],
		loads: [],
		lookups: [],
		parentPaths: [],
	};
	const source = { code, isModule: parsed.module.hasModuleSyntax };
	new Visitor({
		MetaProperty({ meta, start, end }) {
			const isInUrl = found.urls.some((url) => url.start < start && end < url.end);
			if (meta.name === 'import' && !isInUrl) found.locations.push({ start, end, property: '' });
		},
		Identifier({ name, start, end }) {
			if (source.isModule || !/^__(?:dir|file)name$/.test(name)) return;
			found.locations.push({ start, end, property: name.replace('__', '.') });
		},
		ImportExpression(node) {
			if (literalOf(node.source) === undefined) found.loads.push({ ...node, target: undefined });
		},
		NewExpression: (node) => scanCall(node, source, found),
		CallExpression: (node) => scanCall(node, source, found),
	}).visit(parsed.program);
	return found;
}

function scanCall(
	node: ESTree.CallExpression | ESTree.NewExpression,
	{ code, isModule }: { readonly code: string; readonly isModule: boolean },
	found: Scan,
): void {
	const { start, end } = node;
	const callee = code.slice(node.callee.start, node.callee.end);
	const [first] = node.arguments;
	if (first === undefined) return;
	const reference = { start, end, target: literalOf(first) };
	const url = urlOf(node, code);
	if (url !== undefined) found.urls.push({ start, end, target: url });
	else if (
		/^(?:\w+\.)?(?:Worker|fork)$/.test(callee) &&
		/worker_threads|child_process/.test(code)
	) {
		if (/\beval: *true/.test(code.slice(first.end, end))) return;
		found.workers.push({ start: first.start, end: first.end, target: urlOf(first, code) });
	} else if (/^_*require$|\bcreateRequire\([^()]*\)$/.test(callee)) {
		if (isModule || reference.target === undefined) found.loads.push(reference);
	} else if (/^(?:require|import\.meta|createRequire\(.*\))\.resolve$/.test(callee)) {
		found.lookups.push(reference);
	} else {
		const path = node.arguments.flatMap((one) => literalOf(one) ?? []).join('/');
		if (path.startsWith('../')) found.parentPaths.push(path);
	}
}

function urlOf(node: ESTree.Argument, code: string): string | undefined {
	if (node.type !== 'NewExpression') return undefined;
	const [callee, , base] = [node.callee, ...node.arguments].map(({ start, end }) =>
		code.slice(start, end),
	);
	const path = literalOf(node.arguments[0]);
	return callee === 'URL' && base === 'import.meta.url' && !/^\/|^\w+:/.test(path ?? '')
		? path
		: undefined;
}

function literalOf(node: ESTree.Argument | undefined): string | undefined {
	if (node?.type === 'TemplateLiteral' && node.expressions.length === 0) {
		return node.quasis[0]?.value.cooked ?? undefined;
	}
	return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}
