// tsc merges the blocks of a namespace or an enum, so each may use the members of the others by their bare names. The
// transform sees one block at a time, and would take such a name for a variable outside. No correction moves a line.
import type { AnyNode } from 'acorn';
import { type Edit, edited } from './edits.ts';
import { exportedVariables } from './exported-variables.ts';
import { mask } from './mask.ts';
import { nodesOf, parsed } from './syntax-tree.ts';

/** The body of a namespace or an enum. `namespace A.B {}` has two with the same range. */
interface Block {
	readonly kind: 'namespace' | 'enum';
	readonly name: string;
	/** The same for all blocks that merge. */
	readonly identity: string;
	/** Where its name begins. */
	readonly nameAt: number;
	/** The range between its braces. */
	readonly start: number;
	readonly end: number;
	/** For `A` in `namespace A.B {}`, the name `B`. */
	readonly inner: string | undefined;
}

/** Turns the TypeScript of a module into JavaScript. */
type Transform = (source: string) => string;

const NAME = String.raw`[\p{ID_Start}$_][\p{ID_Continue}$]*`;
const HEADER = String.raw`(?<exported>\bexport\s+)?(?<ambient>\bdeclare\s+)?(?:\bconst\s+)?\b(?<keyword>namespace|module|enum)[^\S\n]+(?<path>${NAME}(?:\.${NAME})*)\s*`;
const BRACE = new RegExp(String.raw`(?:${HEADER})?\{|\}`, 'gdu');
const WORD = new RegExp(String.raw`${NAME}|"[^"]*"|\d[\w.]*|\S`, 'gu');

/** Returns TypeScript with the same meaning, in which no block depends on being merged. */
export function withMergedDeclarations(source: string, transform: Transform): string {
	if (!/\b(?:namespace|module|enum)\s/.test(source)) return source;
	const masked = mask(source);
	const groups = Map.groupBy(blocksOf(masked), ({ kind, identity }) => `${kind} ${identity}`);
	const edits = [...groups.values()].flatMap((blocks) => {
		if (blocks.length === 1) return [];
		return blocks[0]?.kind === 'enum'
			? qualifyMembers(blocks, source, masked)
			: declareExports(blocks, source, transform);
	});
	return edited(source, edits);
}

/** An open brace, and the blocks that it begins, from the outside in. */
interface Scope {
	readonly start: number;
	readonly blocks: readonly Omit<Block, 'end'>[];
	/** Whether it is only a type, as with `declare`. */
	readonly isAmbient: boolean;
}

function blocksOf(masked: string): readonly Block[] {
	const file: Scope = { start: 0, blocks: [], isAmbient: false };
	const open: Scope[] = [];
	const blocks: Block[] = [];
	for (const found of masked.matchAll(BRACE)) {
		if (found[0] !== '}') open.push(scopeOf(found, open.at(-1) ?? file));
		else blocks.push(...(open.pop()?.blocks ?? []).map((one) => ({ ...one, end: found.index })));
	}
	return blocks;
}

function scopeOf(found: RegExpExecArray, outer: Scope): Scope {
	const { exported, ambient, keyword, path } = found.groups ?? {};
	const start = found.index + found[0].length;
	const isAmbient = outer.isAmbient || ambient !== undefined;
	if (path === undefined || isAmbient) return { start, blocks: [], isAmbient };
	// Only exports merge across the blocks of the namespace around them.
	const owner = (exported && outer.blocks.at(-1)?.identity) ?? String(outer.start);
	const pathAt = found.indices?.groups?.path?.[0] as number;
	const blocks = path.split('.').map((name, index, names) => {
		const soFar = names.slice(0, index + 1).join('.');
		return {
			kind: keyword === 'enum' ? ('enum' as const) : ('namespace' as const),
			name,
			identity: `${owner}.${soFar}`,
			nameAt: pathAt + soFar.length - name.length,
			start,
			inner: names[index + 1],
		};
	});
	return { start, blocks, isAmbient };
}

/** Declares the exports of the other blocks in each block. The transform then qualifies them wherever they are not shadowed. */
function declareExports(
	blocks: readonly Block[],
	source: string,
	transform: Transform,
): readonly Edit[] {
	const withCode = blocks.flatMap((block) => {
		const { inner, start, end } = block;
		const names = namesOfModule(transform(withVariablesDefined(source.slice(start, end))));
		if (names === undefined) return [];
		return {
			...block,
			...(inner === undefined ? names : { exported: [inner], declared: [inner] }),
		};
	});
	const all = new Set(withCode.flatMap(({ exported }) => exported));
	return withCode.flatMap(({ name, nameAt, start, end, inner, declared }) => {
		const missing = [...all.difference(new Set(declared))];
		if (missing.length === 0) return [];
		const declaration = `export declare var ${missing.join(', ')};`;
		if (inner === undefined) return [{ start, end: start, text: declaration }];
		const dot = nameAt + name.length;
		return [
			{ start: dot, end: dot + 1, text: ` { ${declaration} export namespace ` },
			{ start: end, end, text: '}' },
		];
	});
}

/** Turns `declare const` into `var`, because the transform would remove its names. */
function withVariablesDefined(source: string): string {
	const found = mask(source).matchAll(/\bdeclare[^\S\n]+(?:const|let|var)\b(?!\s+enum\b)/g);
	const edits = found.map(({ 0: { length }, index }) => ({
		start: index,
		end: index + length,
		text: 'var',
	}));
	return edited(source, [...edits]);
}

/** The values that some JavaScript declares for all of its code; `undefined` if it has no code, as a block of types. */
function namesOfModule(code: string) {
	const tree = parsed(code);
	const statements = tree?.body ?? [];
	if (statements.every((one) => /^(?:export\s*\{\s*\})?;?$/.test(code.slice(one.start, one.end))))
		return undefined;
	const namesIn = (node: AnyNode | null | undefined): readonly string[] => {
		if (node?.type === 'VariableDeclaration')
			return exportedVariables(mask(`export ${code.slice(node.start, node.end)}`));
		const isNamed = node?.type === 'FunctionDeclaration' || node?.type === 'ClassDeclaration';
		return isNamed && node.id ? [node.id.name] : [];
	};
	const exported = statements.flatMap((one) =>
		one.type === 'ExportNamedDeclaration' ? namesIn(one.declaration) : [],
	);
	const hoisted = nodesOf(tree).filter(
		(node) => node.type === 'VariableDeclaration' && node.kind === 'var',
	);
	return { exported, declared: [...exported, ...[...statements, ...hoisted].flatMap(namesIn)] };
}

/** Turns `A` into `E.A`. It ignores scopes, because the value of a member rarely declares anything. */
function qualifyMembers(blocks: readonly Block[], source: string, masked: string): readonly Edit[] {
	const parts = blocks.map((block) => partsOfEnum(block, source, masked));
	const all = new Set(parts.flatMap(({ members }) => members));
	return parts.flatMap(({ members, variables }, index) =>
		variables
			.filter(({ name }) => all.has(name) && !members.includes(name))
			.map(({ at }) => ({ start: at, end: at, text: `${blocks[index]?.name}.` })),
	);
}

/** Returns the names of the members of an enum, and the variables in their values. */
function partsOfEnum({ start, end }: Block, source: string, masked: string) {
	const members: string[] = [];
	const variables: { readonly name: string; readonly at: number }[] = [];
	let [depth, previous] = [0, ','];
	for (const { 0: word, index } of masked.slice(start, end).matchAll(WORD)) {
		const at = start + index;
		const name = word.startsWith('"') ? source.slice(at + 1, at + word.length - 1) : word;
		if (depth === 0 && previous === ',') members.push(name);
		else if (previous !== '.' && name === word) variables.push({ name, at });
		if ('([{'.includes(word)) depth++;
		else if (')]}'.includes(word)) depth--;
		previous = word;
	}
	return { members, variables };
}
