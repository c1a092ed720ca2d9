import { parseSync, Visitor } from 'vite';
import { type Finding, lineAt } from './finding.ts';
import type { Repository } from './repository.ts';

const LITERALS = new Set(['ObjectExpression', 'ArrayExpression']);

/** Spreading a literal only hides lines from the formatter, and turns off excess-property checks. */
export function checkSpreads({ sources }: Repository): Finding[] {
	return sources
		.filter(({ text }) => /\.\.\.[[{]/.test(text))
		.flatMap(({ path, text }) => {
			const findings: Finding[] = [];
			const check = (spread: { start: number; argument: { type: string } }): void => {
				if (!LITERALS.has(spread.argument.type)) return;
				findings.push({
					path,
					line: lineAt(text, spread.start),
					problem: 'a literal is spread',
					remedy: 'write its members in place',
				});
			};
			const visitor = new Visitor({ SpreadElement: check, JSXSpreadAttribute: check });
			// External spelling: oxc calls the syntax tree `program`.
			visitor.visit(parseSync(path, text).program);
			return findings;
		});
}
