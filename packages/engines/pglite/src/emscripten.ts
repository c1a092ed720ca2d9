// The parts of PGlite's Emscripten runtime that its type declarations lack. They hold for the exact version in package.json.

import type { Extension } from '@electric-sql/pglite';

export interface Runtime {
	/** A new view replaces it when the memory grows. */
	readonly HEAPU8: Uint8Array;
	readonly FS: FileSystem;
	readonly MEMFS: { readonly ops_table: { readonly file: { readonly stream: FileOperations } } };
	stackSave(): number;
	stackRestore(pointer: number): void;
	addFunction(callback: (address: number, length: number) => number, signature: string): number;
	_pgl_set_rw_cbs(read: number, write: number): void;
	_pgl_pq_flush(): void;
	_pq_buffer_remaining_data(): number;
	_PostgresMainLoopOnce(): void;
	_PostgresMainLongJmp(): void;
	_PostgresSendReadyForQueryIfNecessary(): void;
	/** The addresses of PostgreSQL's variables. */
	readonly _InterruptPending: number;
	readonly _QueryCancelPending: number;
	readonly _MyLatch: number;
	readonly _pg_global_prng_state: number;
}

/** The exports of the WebAssembly instance that the runtime does not pass on. */
export interface Exports {
	/** Returns the address of the variable with the end of the heap. */
	emscripten_get_sbrk_ptr(): number;
	/** Delivers the signal of an interval timer. */
	_emscripten_timeout(timer: number, nowMs: number): void;
}

export interface FileSystem {
	/** The hash table of all nodes, chained by `name_next`. */
	nameTable: (FileNode | undefined)[];
	streams: (FileStream | null)[];
	nextInode: number;
	mkdirTree(path: string, mode: number): void;
	writeFile(path: string, bytes: Uint8Array): void;
	unlink(path: string): void;
	createDevice(directory: string, name: string, readByte: () => number): void;
}

export interface FileNode {
	name_next?: FileNode;
	/** The bytes of a file, or the entries of a directory. An empty file may have `null`. */
	contents?: Uint8Array | Record<string, FileNode> | null;
}

export interface FileStream {
	readonly node: FileNode;
	/** Its position and flags. */
	readonly shared: object;
}

interface FileOperations {
	write(stream: FileStream, ...rest: unknown[]): number;
}

export function viewOf({ HEAPU8 }: Runtime): DataView {
	return new DataView(HEAPU8.buffer);
}

/** The functions that the server imports from JavaScript, by name. */
export type Imports = Record<string, (...parameters: never[]) => unknown>;

interface Hooks {
	/** Returns the imports to replace. */
	replace(imports: Readonly<Imports>): Imports;
	/** Called before the server runs. */
	attach(runtime: Runtime, exports: Exports): void;
}

/** Returns an extension that installs hooks in the PGlite that gets it. */
export function extensionWith(name: string, hooks: Hooks): Extension {
	let exports: Exports;
	return {
		name,
		setup: async (_, options) => ({
			emscriptenOpts: {
				...options,
				preRun: [...options.preRun, (runtime: Runtime) => hooks.attach(runtime, exports)],
				instantiateWasm: (
					imports: { env: Imports },
					done: (instance: { exports: Exports }, module: unknown) => void,
				) => {
					for (const [key, replacement] of Object.entries(hooks.replace(imports.env))) {
						// The dynamic linker reads the signature from a property of the function.
						imports.env[key] = Object.assign(replacement, imports.env[key]);
					}
					return options.instantiateWasm(imports, (instance: never, module: unknown) => {
						({ exports } = instance);
						done(instance, module);
					});
				},
			},
		}),
	};
}
