// The SQL reader for the simulator. It is no public API. A separate entry keeps `outline.ts` out of a server's memory.

export { nameAt } from './sql/ddl.ts';
export { describe, firstWordOf, textOf } from './sql/describe.ts';
export { codeOf, type Token } from './sql/lexer.ts';
export {
	contentAt,
	indexOnLevel,
	type Outline,
	outlineOf,
	type Term,
	unwrapped,
	withoutCasts,
} from './sql/outline.ts';
export { replaced, splitScript } from './sql/script.ts';
export { afterPhrase, beginsWith, hasPhrase, isSyntax, itemsAt, nameOf } from './sql/tokens.ts';
