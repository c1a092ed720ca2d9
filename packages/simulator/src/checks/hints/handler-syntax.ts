import { nodesOf } from '@flotilla/loader';
import type { AnyNode, Node } from 'acorn';
import { memoized } from '../../kernel/collections.ts';
import { type ParsedModule, parseModule } from '../../modules/parse-module.ts';

/** The code of a handler, without that of the functions that it calls. */
export interface HandlerSyntax extends Pick<ParsedModule, 'declaredBy'> {
	readonly nodes: readonly AnyNode[];
	textOf(node: Node): string;
}

/** Parses a function of the app; `undefined` if it is not valid alone, as with a private field. */
export const syntaxOf: (handler: object) => HandlerSyntax | undefined = memoized((handler) => {
	// A method is no expression.
	for (const source of [`(${handler})`, `({${handler}})`]) {
		const parsed = parseModule(source);
		if (parsed === undefined) continue;
		const textOf = ({ start, end }: Node): string => source.slice(start, end);
		return { nodes: nodesOf(parsed.tree), declaredBy: parsed.declaredBy, textOf };
	}
	return undefined;
});
