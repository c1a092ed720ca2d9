import { parseSync } from 'vite';

interface Node {
	readonly type?: string;
	readonly start: number;
	readonly end: number;
	readonly body?: unknown;
}

/** A statement with more lines, such as that of a whole service, says nothing about a place. */
const LINES_MAX = 12;

/** Returns the first and the last line of the statement at an offset and of its two neighbours. */
export function linesAround(
	source: string,
	offset: number,
): readonly [first: number, last: number] {
	const lineAt = (place: number): number => source.slice(0, place).split('\n').length;
	const isShort = (node: Node | undefined): node is Node =>
		node !== undefined && lineAt(node.end) - lineAt(node.start) < LINES_MAX;
	const statements = innermostBlock(parseSync('bug.ts', source).program, offset) ?? [];
	const index = statements.findIndex(({ end }) => end > offset);
	if (!isShort(statements[index])) return [lineAt(offset) - 2, lineAt(offset) + 2];
	const near = statements.slice(Math.max(0, index - 1), index + 2).filter(isShort);
	// A long statement that follows counts only with its first line.
	const last = Math.max((near.at(-1) as Node).end, statements[index + 1]?.start ?? 0);
	return [lineAt((near[0] as Node).start), lineAt(last)];
}

function innermostBlock(value: unknown, offset: number): readonly Node[] | undefined {
	if (typeof value !== 'object' || value === null) return undefined;
	const { type, start, end, body } = value as Node;
	if (type !== undefined && (offset < start || offset >= end)) return undefined;
	const inner = Object.values(value)
		.map((member) => innermostBlock(member, offset))
		.find((one) => one !== undefined);
	return inner ?? (type === 'BlockStatement' ? (body as readonly Node[]) : undefined);
}
