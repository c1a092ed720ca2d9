import { sep } from 'node:path';

/** The files of a project, as absolute paths and patterns. */
export interface IncludedFiles {
	readonly files?: readonly string[];
	readonly include?: readonly string[];
	readonly exclude?: readonly string[];
}

const WILDCARDS: Readonly<Record<string, string>> = {
	'/**': '(?:/[^/]+)*',
	'*': '[^/]*',
	'?': '[^/]',
};

/** Whether a tsconfig.json includes a file below its directory. */
export function includes({ files, include, exclude = [] }: IncludedFiles, file: string): boolean {
	if (files?.includes(file)) return true;
	const matches = (pattern: string): boolean => expressionOf(pattern).test(withSlashes(file));
	return (include?.some(matches) ?? files === undefined) && !exclude.some(matches);
}

/** Unlike a glob, a pattern has no brackets or braces, and also matches all that is below it. */
function expressionOf(pattern: string): RegExp {
	const parts = withSlashes(pattern).split(/(\/\*\*(?=\/|$)|\*|\?)/);
	const source = parts.map((part, index) =>
		index % 2 === 1 ? WILDCARDS[part] : RegExp.escape(part),
	);
	return new RegExp(`^${source.join('')}(?:/|$)`);
}

function withSlashes(path: string): string {
	return path.replaceAll(sep, '/');
}
