import { type Finding, lineAt } from './finding.ts';
import { isTest, type Repository } from './repository.ts';

const NAME = /\bFLOTILLA_[A-Z0-9_]+\b/g;
const EXPLAINING = /^(?:docs\/reference\/|tests\/VARIABLES\.md$)/;

/** The reference explains every error code and environment variable, except the variables that only tests use. */
export function checkNames({ sources, pages }: Repository): Finding[] {
	const reference = pages.filter(({ path }) => EXPLAINING.test(path));
	const explained = new Set(reference.flatMap(({ text }) => text.match(NAME) ?? []));
	return sources
		.filter(({ path }) => /^(?:packages|scripts)\//.test(path) && !isTest(path))
		.flatMap(({ path, text }) =>
			[...text.matchAll(NAME)]
				.filter(([name]) => !explained.has(name))
				.map(({ 0: name, index }) => ({
					path,
					line: lineAt(text, index),
					problem: `docs/reference does not explain ${name}`,
					remedy:
						'add a code to the error table, a variable to docs/reference/running.md or tests/VARIABLES.md',
				})),
		);
}
