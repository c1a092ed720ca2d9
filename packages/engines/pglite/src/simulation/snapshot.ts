import { type Exports, type FileNode, type Runtime, viewOf } from '../emscripten.ts';

/** The bytes of files that a snapshot has. */
const savedContents = new WeakSet<object>();

/**
 * Saves the whole state of an idle PGlite: its memory and its files. No SQL could reset caches, object ids and the places
 * of rows, and they decide the order of results. It needs `copyOnWrite`.
 *
 * @returns A function that restores the state, also after a statement was stopped halfway.
 */
export function takeSnapshot(runtime: Runtime, exports: Exports): () => void {
	const restoreMemory = saveMemory(runtime, exports);
	const restoreFiles = saveFiles(runtime);
	return () => {
		restoreMemory();
		restoreFiles();
	};
}

function saveMemory(runtime: Runtime, exports: Exports): () => void {
	const heapEnd = (): number => viewOf(runtime).getUint32(exports.emscripten_get_sbrk_ptr(), true);
	const bytes = runtime.HEAPU8.slice(0, heapEnd());
	const stackPointer = runtime.stackSave();
	return () => {
		runtime.HEAPU8.fill(0, bytes.length, heapEnd());
		runtime.HEAPU8.set(bytes);
		runtime.stackRestore(stackPointer);
	};
}

function saveFiles(runtime: Runtime): () => void {
	const { FS } = runtime;
	const { nextInode } = FS;
	const nameTable = [...FS.nameTable];
	const streams = [...FS.streams];
	const nodes = nameTable.flatMap(chainOf).map((node) => ({ node, saved: copyOf(node) }));
	const openFiles = streams
		.flatMap((stream) => (stream ? [stream, stream.shared] : []))
		.map((part) => ({ part, saved: { ...part } }));
	for (const { saved } of nodes) if (saved.contents) savedContents.add(saved.contents);
	return () => {
		Object.assign(FS, { nextInode, nameTable: [...nameTable], streams: [...streams] });
		for (const { node, saved } of nodes) Object.assign(node, copyOf(saved));
		for (const { part, saved } of openFiles) Object.assign(part, saved);
	};
}

function chainOf(node: FileNode | undefined): FileNode[] {
	return node === undefined ? [] : [node, ...chainOf(node.name_next)];
}

/** Copies the entries of a directory, but not the bytes of a file. */
function copyOf(node: FileNode): FileNode {
	const { contents } = node;
	if (contents === undefined || ArrayBuffer.isView(contents)) return { ...node };
	return { ...node, contents: { ...contents } };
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
