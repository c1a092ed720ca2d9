import { type Exports, type FileNode, type Runtime, viewOf } from '../emscripten.ts';
import { baseOf, restoreBytes, type SavedBytes, saveBytes } from './saved-bytes.ts';

/** The bytes of files that a snapshot has. */
const savedContents = new WeakMap<object, SavedBytes>();

type Entries = Readonly<Record<string, FileNode>>;

interface SavedNode {
	readonly node: FileNode;
	readonly fields: Omit<FileNode, 'contents'>;
	/** Those of a file, unless it is empty. */
	readonly bytes: SavedBytes | undefined;
	/** Those of a directory. */
	readonly entries: Entries | undefined;
}

/**
 * Saves whole states of an idle PGlite: its memory and its files. No SQL could reset caches, object ids and the places
 * of rows, and they decide the order of results. The first snapshot is a full copy, and each further one keeps only its
 * differences. It needs `copyOnWrite`.
 */
export class Snapshots {
	readonly #runtime: Runtime;
	readonly #exports: Exports;
	/** The parts of the snapshot that was taken or restored last. */
	#memory: SavedBytes | undefined;
	#nodes: readonly SavedNode[] = [];

	constructor(runtime: Runtime, exports: Exports) {
		this.#runtime = runtime;
		this.#exports = exports;
	}

	/** @returns A function that restores the state, also after a statement was stopped halfway. */
	take(): () => void {
		const restoreMemory = this.#saveMemory();
		const restoreFiles = this.#saveFiles();
		return () => {
			restoreMemory();
			restoreFiles();
		};
	}

	get #heapEnd(): number {
		return viewOf(this.#runtime).getUint32(this.#exports.emscripten_get_sbrk_ptr(), true);
	}

	#saveMemory(): () => void {
		const runtime = this.#runtime;
		const heap = runtime.HEAPU8.subarray(0, this.#heapEnd);
		const memory = this.#memory ? saveBytes(heap, this.#memory) : baseOf(heap.slice());
		const stackPointer = runtime.stackSave();
		this.#memory = memory;
		return () => {
			runtime.HEAPU8.fill(0, memory.length, this.#heapEnd);
			restoreBytes(memory, runtime.HEAPU8);
			runtime.stackRestore(stackPointer);
			this.#memory = memory;
		};
	}

	#saveFiles(): () => void {
		const { FS } = this.#runtime;
		const { nextInode } = FS;
		const nameTable = [...FS.nameTable];
		const streams = [...FS.streams];
		const previous = new Map(this.#nodes.map((saved) => [saved.node, saved]));
		const nodes = nameTable.flatMap(chainOf).map((node) => saveNode(node, previous.get(node)));
		const openFiles = streams
			.flatMap((stream) => (stream ? [stream, stream.shared] : []))
			.map((part) => ({ part, saved: { ...part } }));
		this.#nodes = nodes;
		return () => {
			Object.assign(FS, { nextInode, nameTable: [...nameTable], streams: [...streams] });
			for (const saved of nodes) restoreNode(saved);
			for (const { part, saved } of openFiles) Object.assign(part, saved);
			this.#nodes = nodes;
		};
	}
}

function chainOf(node: FileNode | undefined): FileNode[] {
	return node === undefined ? [] : [node, ...chainOf(node.name_next)];
}

function saveNode(node: FileNode, previous: SavedNode | undefined): SavedNode {
	const { contents } = node;
	const isFile = ArrayBuffer.isView(contents);
	const bytes = isFile
		? savedContents.getOrInsertComputed(contents, () =>
				previous?.bytes ? saveBytes(contents, previous.bytes) : baseOf(contents),
			)
		: undefined;
	const entries = isFile ? undefined : (contents ?? undefined);
	const isUnchanged =
		previous !== undefined &&
		previous.bytes === bytes &&
		hasFields(node, previous.fields) &&
		haveSameEntries(entries, previous.entries);
	if (isUnchanged) return previous;
	const { contents: _, ...fields } = node;
	return { node, fields, bytes, entries: entries && { ...entries } };
}

function hasFields(node: object, fields: object): boolean {
	for (const name in fields)
		if (Reflect.get(node, name) !== Reflect.get(fields, name)) return false;
	return true;
}

/** Their order counts, because a listing shows it. */
function haveSameEntries(left: Entries | undefined, right: Entries | undefined): boolean {
	if (!left || !right) return !left && !right;
	return Object.keys(left).join('/') === Object.keys(right).join('/') && hasFields(left, right);
}

function restoreNode({ node, fields, bytes, entries }: SavedNode): void {
	Object.assign(node, fields);
	if (bytes === undefined) {
		if (node.contents !== undefined) node.contents = entries ? { ...entries } : null;
	} else if (!node.contents || savedContents.get(node.contents) !== bytes) {
		node.contents = new Uint8Array(bytes.length);
		restoreBytes(bytes, node.contents);
		savedContents.set(node.contents, bytes);
	}
}

/** Gives a file its own copy of saved bytes before it changes them. A run changes few files. */
export function copyOnWrite({ MEMFS }: Runtime): void {
	const operations = MEMFS.ops_table.file.stream;
	const { write } = operations;
	operations.write = (stream, ...rest) => {
		const { node } = stream;
		const contents = node.contents as Uint8Array;
		if (savedContents.has(contents)) node.contents = new Uint8Array(contents);
		return write(stream, ...rest);
	};
}
