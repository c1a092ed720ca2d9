// For @flotilla/server, @flotilla/cli and @flotilla/simulator. Not a stable interface.

export { cached } from './cache.ts';
export { type Compiled, compile } from './compile.ts';
export { explainLoadFailure, isLoadFailure, placesOf } from './explain.ts';
export { decodeSource } from './files.ts';
export { aliasesOf, findFile, sourceOf } from './find-file.ts';
export { installLoader, toJavaScript } from './hooks.ts';
export { importEntry, unlessStalled } from './import-entry.ts';
export { consultedPaths, isSource, isTypeScript } from './sources.ts';
export { nodesOf } from './syntax-tree.ts';
